package offsite

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file holds the rule of what a run deletes. It never deletes a file of the ledger.
//
// SPEC: A run deletes a shard only if the members vouch that its release is permanent, and a run has brought
// that release to the destination at least 60 days before.

// freed returns the shards at the destination whose release is permanent now, each with that release.
func (m *mirror) freed(ctx context.Context, p *plan) map[layout.Object]ident.CID {
	if !m.mayDelete() {
		return nil
	}
	spare := map[ident.CID][]layout.Object{} // by segment
	for o := range m.unwantedShards {
		spare[o.ID] = append(spare[o.ID], o)
	}
	var releases []release
	var asked []ident.CID
	for _, r := range p.Releases {
		if slices.ContainsFunc(r.Segments, func(id ident.CID) bool { return spare[id] != nil }) {
			releases, asked = append(releases, r), append(asked, r.ID)
		}
	}
	permanent, freed := m.source.Permanent(ctx, asked), map[layout.Object]ident.CID{}
	for _, r := range releases {
		for _, id := range r.Segments {
			for _, o := range spare[id] {
				if permanent[r.ID] {
					freed[o] = r.ID
				}
			}
		}
	}
	for _, o := range m.answeredShards(p) {
		if !m.inv.get(o).Released.IsZero() { // see releaseAnswered
			freed[o] = ident.CID{}
		}
	}
	return freed
}

func (m *mirror) hasRelease(id ident.CID) bool {
	return m.inv.isKept(layout.Object{Kind: layout.Release, ID: id})
}

// letGo deletes what has waited for 60 days. If they may begin, they do for the releases that the destination has learnt.
func (m *mirror) letGo(ctx context.Context, freed map[layout.Object]ident.CID, learnt func(ident.CID) bool, mayBegin bool) error {
	for o, release := range freed {
		it := m.inv.get(o)
		isNotWaiting := it != nil && it.Released.IsZero()
		if isNotWaiting && mayBegin && learnt(release) {
			it.Released = m.now()
			m.inv.put(o, it)
		}
	}
	return m.deleteDue(ctx, freed)
}

func (m *mirror) deleteDue(ctx context.Context, freed map[layout.Object]ident.CID) error {
	due, now := []layout.Object{}, m.now()
	for o := range freed {
		it := m.inv.get(o)
		if waited := it != nil && !it.Released.IsZero() && now.Sub(it.Released) >= destination.Promise; waited && now.After(it.Locked) {
			due = append(due, o)
		}
	}
	if err := forAll(ctx, due, m.deleteOne); err != nil {
		return fmt.Errorf("erase deleted data: %w", err)
	}
	return nil
}

// deleteOne removes all versions of a name. One with a longer lock than was known waits for its end.
func (m *mirror) deleteOne(ctx context.Context, o layout.Object) error {
	it := m.inv.getOrNew(o)
	all := slices.Clone(it.Others)
	if it.Kept != nil {
		all = append(all, *it.Kept)
	}
	for _, one := range all {
		v := one.named(m.name(o))
		err := m.store.Delete(ctx, v)
		if errors.Is(err, remote.ErrLocked) || errors.Is(err, remote.ErrRefused) {
			if until, unread := m.store.LockedUntil(ctx, v); unread == nil && until.After(m.now().Add(-remote.MaxSkew)) {
				return m.changeItem(o, func(it *item) { it.Locked = until })
			}
		}
		if err != nil {
			return err
		}
	}
	return m.change(func() {
		m.inv.remove(o)
		m.tally.Deleted++
	})
}
