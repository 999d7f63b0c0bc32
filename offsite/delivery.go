package offsite

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/prose"
	"holdfast/offsite/layout"
	"holdfast/vault/object"
)

// This file holds the order of a run's uploads.
//
// SPEC: A run stores the charters and the owner's lane, then what the copy's snapshots lack, and then one snapshot after another, the oldest first.

// delivery is some objects that the destination lacks.
type delivery struct {
	founding []layout.Object
	repairs  []segment
	stages   []stage
	chains   []ledgerChain
}

// ledgerChain is some ledger files in their order, such as those of a deletion. They go out as soon as the copy has
// the awaited entries, and otherwise last.
type ledgerChain struct{ files, awaited []layout.Object }

func (d delivery) segments() []segment {
	all := slices.Clone(d.repairs)
	for _, s := range d.stages {
		all = append(all, s.segments...)
	}
	return all
}

func (d delivery) objects() []layout.Object {
	all := slices.Clone(d.founding)
	for _, c := range d.chains {
		all = append(all, c.files...)
	}
	for _, s := range d.stages {
		all = append(all, s.entries...)
	}
	for _, s := range d.segments() {
		all = append(all, s.shards()...)
	}
	return all
}

// upload is deliver for a part of the plan that adds no snapshot, such as spares or releases.
func (m *mirror) upload(ctx context.Context, p *plan) (lost, err error) {
	d := delivery{founding: p.Founding, repairs: p.Segments}
	for _, files := range slices.Concat(p.Lanes, p.Deletions) {
		d.chains = append(d.chains, ledgerChain{files: files})
	}
	return m.deliver(ctx, d)
}

// deliver stores a delivery. Lost says that the vault itself has lost some segments; all else is stored then.
func (m *mirror) deliver(ctx context.Context, d delivery) (lost, err error) {
	objects := d.objects()
	if len(objects) == 0 {
		return nil, nil
	}
	if err := m.source.Prepare(ctx, objects); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrVault, err)
	}
	listed := m.inv.Listed
	m.inv.Listed = false // until every upload has had its answer
	if err := m.save(); err != nil {
		return nil, err
	}
	var missed unread
	err = m.storeInOrder(ctx, d, &missed)
	m.inv.Listed = listed && err == nil
	if missed.lost > 0 {
		lost = fmt.Errorf("%w: %s: %w", ErrVault, prose.Plural(missed.lost, "segment"), object.ErrLost)
	}
	return lost, err
}

// storeInOrder ends each stage before it begins the next, so that the two compete neither for the line nor for room.
// After a segment that is out of reach it stores only segments.
func (m *mirror) storeInOrder(ctx context.Context, d delivery, missed *unread) error {
	if err := m.storeChain(ctx, d.founding); err != nil {
		return err
	}
	m.progress.expect(ctx, d.segments())
	stages := append([]stage{{segments: d.repairs}}, d.stages...)
	for i, s := range stages {
		if err := m.storeSegments(ctx, s.segments, missed); err != nil {
			return err
		}
		if missed.isOutOfReach {
			continue
		}
		if err := m.storeChain(ctx, s.entries); err != nil {
			return err
		}
		var due [][]layout.Object
		var later []ledgerChain
		for _, c := range d.chains {
			if i < len(stages)-1 && slices.ContainsFunc(c.awaited, m.lacks) {
				later = append(later, c)
			} else {
				due = append(due, c.files)
			}
		}
		if err := forAll(ctx, due, m.storeChain); err != nil {
			return err
		}
		d.chains = later
	}
	if missed.isOutOfReach {
		return fmt.Errorf("%w: %w", ErrVault, object.ErrOutOfReach)
	}
	return nil
}
