package offsite

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/diskfault"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file holds the rules of a copy that falls behind, as on a full disk.

// IsFull reports whether a run has failed for lack of room at the destination.
func IsFull(err error) bool {
	isFull := diskfault.Of(err).LacksRoom() || errors.Is(err, remote.ErrFull)
	return isFull && !errors.Is(err, ErrVault) && !errors.Is(err, errUnsaved)
}

// errUnsaved marks a failure of this machine's own disk, which says nothing of the room on another one.
var errUnsaved = errors.New("note the state of the copy on this machine")

// storeReleases stores them ahead of the entries that do not fit. Where not even they fit, it deletes the parity of
// released shards until they do. Spared are the segments whose parity stays.
func (m *mirror) storeReleases(ctx context.Context, p *plan, spared map[ident.CID]bool) error {
	var ballast []layout.Object
	for o, it := range m.inv.all() {
		isNeedless := o.IsParity() && !m.isWanted(o) && !spared[o.ID]
		if isNeedless && m.mayDelete() && m.now().After(it.Locked) {
			ballast = append(ballast, o)
		}
	}
	for batch := 1; ; batch *= 2 {
		_, err := m.upload(ctx, (&plan{Founding: p.Founding, Deletions: p.Deletions}).only(m.lacks))
		if !IsFull(err) || len(ballast) == 0 {
			return err
		}
		n := min(batch, len(ballast))
		if err := forAll(ctx, ballast[:n], m.deleteOne); err != nil {
			return err
		}
		ballast = ballast[n:]
	}
}

// wholeSnapshot is one whose entry and shards are all at the destination.
type wholeSnapshot struct {
	snapshot
	segments []segment
}

// condition says how far a run can rely on objects.
type condition int

const (
	absent  condition = iota
	damaged           // parity may mend it
	waiting           // its 60 days have begun, or no run has compared it
	kept
)

func (it *item) condition() condition {
	switch {
	case it == nil:
		return absent
	case it.isKept():
		return kept
	case it.Kept != nil || slices.ContainsFunc(it.Others, func(v version) bool { return !v.Marker && !v.Bad }):
		return waiting
	case slices.ContainsFunc(it.Others, func(v version) bool { return v.Bad }):
		return damaged
	}
	return absent
}

// conditionOf returns that of the worst shard.
func (m *mirror) conditionOf(segments []segment) condition {
	if len(segments) == 0 {
		return absent
	}
	worst := kept
	for _, s := range segments {
		for _, o := range s.shards() {
			worst = min(worst, m.inv.get(o).condition())
		}
	}
	return worst
}

// copiedSnapshots returns those whose entries are at the destination, the newest of each lane first.
func (m *mirror) copiedSnapshots(p *plan) (all []snapshot) {
	for _, s := range slices.Backward(p.Snapshots) {
		if m.inv.get(entryOf(s.Entry)).condition() > absent {
			all = append(all, s)
		}
	}
	return all
}

// lastWhole returns the snapshot that stays for each source.
//
// SPEC: While a copy is behind, a run keeps one whole snapshot of each source, even if it is released.
func (m *mirror) lastWhole(ctx context.Context, p *plan) (all []wholeSnapshot, _ error) {
	bySource := map[sourceID][]snapshot{}
	for _, s := range m.copiedSnapshots(p) {
		bySource[s.Source] = append(bySource[s.Source], s)
	}
	for _, newestFirst := range bySource {
		best, err := m.bestWhole(ctx, newestFirst)
		if err != nil {
			return nil, err
		}
		if best.segments != nil {
			all = append(all, best)
		}
	}
	return all, nil
}

// bestWhole takes the snapshot in the best condition, so the choice lasts. Of equals it takes one that is not
// deleted, and then the newest. It is zero if none is whole.
func (m *mirror) bestWhole(ctx context.Context, newestFirst []snapshot) (best wholeSnapshot, _ error) {
	found := absent
	for _, deleted := range []bool{false, true} {
		for _, s := range newestFirst {
			if s.Deleted != deleted || found == kept {
				continue
			}
			segments, err := m.source.SegmentsOf(ctx, s)
			if err != nil {
				return wholeSnapshot{}, err
			}
			if c := m.conditionOf(segments); c > found {
				best, found = wholeSnapshot{s, segments}, c
			}
		}
	}
	return best, nil
}

func segmentsOf(all []wholeSnapshot) map[ident.CID]bool {
	ids := map[ident.CID]bool{}
	for _, whole := range all {
		for _, s := range whole.segments {
			ids[s.ID] = true
		}
	}
	return ids
}

// letGoBehind is letGo for a copy that lacks something. Unstored is the failure of the upload, if it had one.
func (m *mirror) letGoBehind(ctx context.Context, p *plan, freed map[layout.Object]ident.CID, unstored error, isNewest bool) error {
	if len(p.Deletions) == 0 && len(freed) == 0 {
		return nil
	}
	last, err := m.lastWhole(ctx, p)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrVault, err)
	}
	spared := segmentsOf(last)
	freed = maps.Clone(freed)
	maps.DeleteFunc(freed, func(o layout.Object, _ ident.CID) bool { return spared[o.ID] })
	if unstored == nil || errors.Is(unstored, ErrVault) { // there is room, so the releases keep their place behind the entries
		return m.letGo(ctx, freed, m.hasRelease, isNewest && unstored == nil)
	}
	// A disk without a byte to spare would otherwise stay full for ever. It gets its releases once something is deleted.
	learnt, before := m.hasRelease, m.tally.Deleted
	if err := m.storeReleases(ctx, p, spared); IsFull(err) || errors.Is(err, remote.ErrCapped) {
		learnt = func(ident.CID) bool { return true }
	}
	if err := m.letGo(ctx, freed, learnt, isNewest); err != nil || m.tally.Deleted == before {
		return err
	}
	return m.storeReleases(ctx, p, spared)
}
