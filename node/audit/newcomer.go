package audit

import (
	"cmp"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of which new holders need not wait for their share. Vetting keeps unproved operators
// from holding enough of a segment to endanger it. Every vault survives the loss of one operator.
//
// SPEC: While most of a vault's operators are vetted, the new operator that was seen first gets its whole share at once.

// newcomer returns the operator whose nodes are not held back by vetting in a vault; zero if there is none.
// One that is gone or has failed gives way to the next. The lock is held.
func (b *Board) newcomer(vault ident.CID) (first ident.PublicKey) {
	now := b.rules.Now()
	operators, vetted := map[ident.PublicKey]bool{}, map[ident.PublicKey]bool{}
	var waiting []*reach
	for at, v := range b.holdersOf(vault) {
		r := b.nodes[at.node]
		if r == nil || r.Operator.IsZero() {
			continue
		}
		operators[r.Operator] = true
		if b.rules.Vetting.isOver(*r, *v, now) {
			vetted[r.Operator] = true
		} else if state := b.judge(at, b.rules.Vetting).State; state != ledger.HolderGone && state != ledger.HolderFailed {
			waiting = append(waiting, r)
		}
	}
	if 2*len(vetted) <= len(operators) {
		return first
	}
	var since int64
	for _, r := range waiting {
		if !vetted[r.Operator] && (first.IsZero() || cmp.Or(cmp.Compare(r.First, since), r.Operator.Compare(first)) < 0) {
			first, since = r.Operator, r.First
		}
	}
	return first
}

// vettingOf returns what a node must have behind it, given its vault's newcomer.
func (b *Board) vettingOf(node, newcomer ident.PublicKey) Vetting {
	if r := b.nodes[node]; r != nil && !newcomer.IsZero() && r.Operator == newcomer {
		return Vetting{}
	}
	return b.rules.Vetting
}

// isOver reports whether a holder is vetted.
func (rules Vetting) isOver(r reach, v record, now time.Time) bool {
	return max(now.Sub(ledger.Time(r.First)), 0) >= rules.Age && v.Passed >= rules.Passed
}
