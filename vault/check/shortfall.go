package check

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/placement/holdings"
	"holdfast/vault"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
	"holdfast/vault/status"
)

// ErrLostMeanwhile says that a snapshot's data was there during a run, and is out of reach at its end.
var ErrLostMeanwhile = errors.New("its data went out of reach during this run")

// sampledShare is about one group of a full shard.
const sampledShare = 0.001

// Shortfall lists the segments that lack a safe margin now. An entry in the ledger does not show that
// its data is still there, so a command that skips earlier work looks here first.
type Shortfall struct {
	Lost map[ident.CID]bool // those of which fewer than k shards were found

	session *vault.Session
	thin    []index.Segment // Lost included
}

// FindShortfall asks the holders of every segment. It reads a sample only where the margin rests on holders that audits
// have found wanting; one that has failed them adds to no margin. Sync has to be called before.
func FindShortfall(ctx context.Context, s *vault.Session) (Shortfall, error) {
	s.Holders.RenewWeights(ctx)
	return ShortfallBy(ctx, s, s.Holders.Weights)
}

// ShortfallBy is FindShortfall with the results of audits given.
func ShortfallBy(ctx context.Context, s *vault.Session, audits holders.Weights) (Shortfall, error) {
	f, h := Shortfall{Lost: map[ident.CID]bool{}, session: s}, newHealth(s)
	r := checkReader(ctx, s)
	defer r.Close()
	list, err := newChecklist(ctx, s, &h)
	if err != nil {
		return f, err
	}
	for segs, err := range list.batches(ctx) {
		if err == nil {
			err = f.add(ctx, r, segs, audits)
		}
		if err != nil {
			return f, err
		}
	}
	return f, nil
}

// add asks about some segments, and notes those that are thin.
func (f *Shortfall) add(ctx context.Context, r *object.Reader, segs []index.Segment, audits holders.Weights) error {
	s := f.session
	h := newHealth(s)
	if err := checkSegments(ctx, s, r, segs, Options{}, &h); err != nil {
		return err
	}
	rule := s.Inspector.Rule()
	count := func(seg index.Segment, without func(ident.PublicKey) bool) (readable, safe bool) {
		return weighSeen(s, rule, seg, h.reading.Shards[seg.CID], without)
	}
	lost, lacking := audits.Lost(), audits.Lacking()
	doubted := func(node ident.PublicKey) bool { return lost[node] || lacking[node] }
	unproved := slices.DeleteFunc(slices.Clone(segs), func(seg index.Segment) bool {
		_, safe := count(seg, doubted)
		return safe || !slices.ContainsFunc(h.reading.Shards[seg.CID], func(shard status.Seen) bool { return shard.Good && doubted(shard.Node) })
	})
	if err := checkSegments(ctx, s, r, unproved, Options{ReadData: sampledShare}, &h); err != nil {
		return err
	}
	for _, seg := range segs {
		readable, safe := count(seg, audits.Failed)
		if !readable {
			f.Lost[seg.CID] = true
		}
		if !safe {
			f.thin = append(f.thin, seg)
		}
	}
	return nil
}

// weighSeen judges a segment by what a check has seen of it. The margin does without some holders.
func weighSeen(s *vault.Session, rule holdings.Rule, seg index.Segment, seen []status.Seen, without func(ident.PublicKey) bool) (readable, safe bool) {
	nodes, good := make([]ident.PublicKey, len(seen)), 0
	for shard := range seen {
		if nodes[shard] = seen[shard].Node; seen[shard].Good {
			good++
		}
	}
	code := erasure.Code{K: segments.DataRows(s.Replica, seg), N: len(seg.Nodes)}
	rows, proved := segments.RowsOf(s.Replica, nodes, func(shard int) bool { return !seen[shard].Good || without(nodes[shard]) })
	return good >= code.K, proved >= rule.Needed(code, rows)
}

// Of reports whether a snapshot needs a segment without a safe margin, and whether one of these is Lost.
func (f Shortfall) Of(ctx context.Context, l history.Link) (thin, lost bool, err error) {
	if len(f.thin) == 0 {
		return false, false, nil
	}
	set, err := segments.ReferenceSet(ctx, f.session.Replica, l, 0)
	if err != nil {
		return false, false, err
	}
	for _, seg := range f.thin {
		if set.Contains(seg.Lane, seg.Number) || seg.Meta && seg.Entry == l.CID {
			thin, lost = true, lost || f.Lost[seg.CID]
		}
	}
	return thin, lost, nil
}

// Recheck ends a run of commits, during which holders of its earlier snapshots may have failed. It reports
// whether one lacks a safe margin now, or returns ErrLostMeanwhile. A commit only samples what it reuses.
func Recheck(ctx context.Context, s *vault.Session, snapshots []history.Link) (anyThin bool, err error) {
	if len(snapshots) == 0 {
		return false, nil
	}
	f, err := FindShortfall(ctx, s)
	if err != nil {
		return false, fmt.Errorf("check the stored snapshots: %w", err)
	}
	for _, l := range snapshots {
		thin, lost, err := f.Of(ctx, l)
		if lost {
			err = ErrLostMeanwhile
		}
		if err != nil {
			return false, fmt.Errorf("check snapshot %.8s: %w", l.CID.Hex(), err)
		}
		anyThin = anyThin || thin
	}
	return anyThin, nil
}
