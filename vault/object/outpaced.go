package object

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
)

// This file holds the rule of when a read leaves a holder that sends, but slowly. Package pace compares the nodes.

// outpacing returns the rows that would come clearly sooner than a download of another, if there are k of them.
// With fewer the segment needs that holder, or one that is as slow.
//
// SPEC: A read that k other holders outpace is asked of them too at once, and the first result counts.
func (r *Reader) outpacing(t *target, slow int, meter *pace.Meter) (rows []int) {
	if !meter.IsFar() {
		return nil
	}
	var far []ident.PublicKey
	for row := range t.n() {
		switch {
		case row == slow || !r.mayTakeOver(t, row):
		case r.isNear(t, row):
			rows = append(rows, row)
		default:
			far = append(far, t.node(row))
		}
	}
	faster := r.rates.Outpacing(pace.Download{Node: t.node(slow), Meter: meter}, far)
	if len(faster) == 0 {
		return nil
	}
	for row := range t.n() {
		if slices.Contains(faster, t.node(row)) && r.mayTakeOver(t, row) {
			rows = append(rows, row)
		}
	}
	if len(rows) < t.k() {
		return nil
	}
	return rows
}

// mayTakeOver is the opposite of avoids, and uses up no penalty.
func (r *Reader) mayTakeOver(t *target, row int) bool {
	node := t.node(row)
	isLeftOut := r.cfg.Subset != nil && !r.cfg.Subset.chooses(t, row)
	isSuspect := r.cfg.Stragglers.Avoids(node) || r.health.hasPenalty(node)
	return !node.IsZero() && !isLeftOut && !isSuspect
}

// isOutpaced returns the test for pace.Late.
func (r *Reader) isOutpaced(t *target, row int, meter *pace.Meter) func() bool {
	return func() bool { return len(r.outpacing(t, row, meter)) > 0 }
}
