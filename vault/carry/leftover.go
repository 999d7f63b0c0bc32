package carry

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
	"holdfast/vault/segments"
)

// findLeftover marks the requested snapshots that share a segment which an earlier run has retired. One run
// can make several requests, and those snapshots that name the files may go first, as by automatic expiry.
func (r *Rewrite) findLeftover(ctx context.Context) error {
	waiting := slices.DeleteFunc(slices.Clone(r.Findings), func(f *Finding) bool { return !f.Request.Defined() || f.Shares })
	if len(waiting) == 0 {
		return nil
	}
	left, err := r.retiredEarlier(ctx)
	if err != nil {
		return fmt.Errorf("look for an earlier rewrite: %w", err)
	}
	if len(left) == 0 {
		return nil
	}
	for _, f := range waiting {
		set, err := segments.ReferenceSet(ctx, r.s.Replica, f.Snapshot.Link, 0)
		f.Err = errors.Join(f.Err, err)
		f.Shares = slices.ContainsFunc(left, func(seg numbered) bool { return set.Contains(seg.lane, seg.number) })
	}
	return nil
}

// retiredEarlier returns the retired segments of deletedOriginals.
func (r *Rewrite) retiredEarlier(ctx context.Context) (out []numbered, err error) {
	retired := backuprun.Retired(r.s)
	if len(retired) == 0 {
		return nil, nil
	}
	sets, err := r.deletedOriginals(ctx)
	if err != nil || len(sets) == 0 {
		return nil, err
	}
	for _, lane := range r.s.Replica.DeviceLanes() {
		all, err := segments.OfLane(ctx, r.s.Replica, lane, r.s.Replica.History.Height(lane))
		if err != nil {
			return nil, err
		}
		for _, seg := range all.Segments {
			if retired[seg.CID] && slices.ContainsFunc(sets, func(set ledger.Set) bool { return set.Contains(seg.Lane, seg.Number) }) {
				out = append(out, numbered{seg.Lane, seg.Number})
			}
		}
	}
	return out, nil
}

// deletedOriginals returns the reference sets of the deleted snapshots that this machine has rewritten
// without an excluded file.
func (r *Rewrite) deletedOriginals(ctx context.Context) (sets []ledger.Set, err error) {
	entries := newLineage(r.s)
	excluded := func(path []byte) bool { return r.exclude.Excludes(string(path)) }
	for _, f := range r.Findings {
		info := f.Snapshot.Info
		old, known := entries[info.CarriedFrom()]
		if !known || info.Carried.Why != snapshot.Rewritten || !madeHere(r.s, f.Snapshot) || !r.s.Replica.Releases.IsForgotten(old.link.CID) ||
			info.Omitted == nil || !slices.ContainsFunc(info.Omitted.Paths, excluded) {
			continue
		}
		set, err := segments.ReferenceSet(ctx, r.s.Replica, old.link, 0)
		if err != nil {
			return nil, err
		}
		sets = append(sets, set)
	}
	return sets, nil
}
