package segments

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// This file holds the rule of which bodies a client reads. Most entries of an old vault are deleted
// snapshots whose segments are all released, and nothing in their bodies matters any more.
//
// SPEC: A client reads the bodies of the snapshots that are not deleted, and of the entries that introduce a
// segment of their reference sets.

// Needed returns the snapshots of a lane, up to a height, that are not deleted or introduce a segment which
// one of those needs, lowest first. It may return more of Held. The history knows their segments afterwards.
func Needed(ctx context.Context, rep *replica.Replica, lane ident.PublicKey, upto int64) ([]history.Link, error) {
	if err := readNeeded(ctx, rep, lane); err != nil {
		return nil, err
	}
	return unspent(rep, lane, upto), nil
}

// Held is Needed with every entry of which a segment is not released. It reads bodies of all lanes.
func Held(ctx context.Context, rep *replica.Replica, lane ident.PublicKey, upto int64) ([]history.Link, error) {
	if err := readLeftovers(ctx, rep); err != nil {
		return nil, err
	}
	return unspent(rep, lane, upto), nil
}

// unspent returns the entries that were read, but for deleted snapshots whose segments are all released.
func unspent(rep *replica.Replica, lane ident.PublicKey, upto int64) []history.Link {
	return readWith(rep.History, lane, upto, func(entry ident.CID, in history.Introduced) bool {
		return !rep.Releases.IsForgotten(entry) || in.Besides(rep.Releases.Segments) > 0
	})
}

// readNeeded reads the snapshots of a lane that are not deleted, the entries that they need, and the newest
// snapshot, which tells how many segments the lane has.
func readNeeded(ctx context.Context, rep *replica.Replica, lane ident.PublicKey) error {
	var untraced, newest []history.Link
	links := rep.History.Lanes[lane]
	for i := range links {
		if l := &links[i]; l.Entry.Kind == ledger.KindSnapshot {
			if newest = links[i : i+1]; !rep.Releases.IsForgotten(l.CID) && !rep.History.IsTraced(l.CID) {
				untraced = append(untraced, *l)
			}
		}
	}
	if err := trace(ctx, rep, untraced); err != nil {
		return err
	}
	return read(ctx, rep, newest)
}

// trace reads some snapshots, lowest first, and the entries that introduce the segments of their reference sets.
func trace(ctx context.Context, rep *replica.Replica, links []history.Link) error {
	if err := read(ctx, rep, links); err != nil || len(links) == 0 {
		return err
	}
	if rep.History.HasUnread() {
		wanted, set := ledger.Numbers{}, ledger.Set{}
		for _, l := range links {
			var err error
			if set, err = resolveOn(ctx, rep, l, 0, set); err != nil {
				return err
			}
			wanted.AddSet(set)
		}
		for lane, numbers := range wanted {
			if err := readIntroducers(ctx, rep, lane, numbers); err != nil {
				return err
			}
		}
	}
	rep.History.NoteTraced(links)
	return nil
}

// read has the history know what some snapshots introduce.
func read(ctx context.Context, rep *replica.Replica, links []history.Link) error {
	unread := slices.DeleteFunc(slices.Clone(links), func(l history.Link) bool { return rep.History.IsRead(l.CID) })
	rep.FetchBodies(ctx, unread)
	for _, l := range unread {
		b, err := SnapshotBody(ctx, rep, l)
		if err != nil {
			return err
		}
		first, err := firstNumber(rep.History, l, b)
		if err != nil {
			return fmt.Errorf("entry %.8s: %w", l.CID.Hex(), err)
		}
		segs, err := rep.History.SegmentsOf(l, b, first)
		if err != nil {
			return err
		}
		if rep.History.Introduce(l.CID, segs); !rep.History.IsRead(l.CID) {
			return fmt.Errorf("entry %.8s: %w: a descriptor cannot be read", l.CID.Hex(), ledger.ErrInvalid)
		}
	}
	return nil
}

// firstNumber returns the number of an entry's first segment: the next after the snapshot before it, or by
// its own body if that one is unread.
func firstNumber(h *history.History, l history.Link, b ledger.SnapshotBody) (int64, error) {
	links := h.Lanes[l.Entry.Lane]
	for i := min(int(l.Entry.Height-1), len(links)) - 1; i >= 0; i-- {
		if in, known := h.Introduced.Entries[links[i].CID]; known {
			return in.End(), nil
		}
		if links[i].Entry.Kind == ledger.KindSnapshot {
			return b.FirstNumber(l.Entry.Lane)
		}
	}
	return 0, nil
}

// readLeftovers reads, beyond what all lanes need, the entries with a segment that no snapshot needs and no
// release has taken yet. Those are mostly in the sets of the snapshots that were deleted last.
//
// SPEC: Unread entries hold nothing if they introduce no more segments than the releases name besides
// those of the entries that were read.
func readLeftovers(ctx context.Context, rep *replica.Replica) error {
	for _, lane := range rep.DeviceLanes() {
		if err := readNeeded(ctx, rep, lane); err != nil {
			return err
		}
	}
	for most := 1; rep.History.HasUnread() && unaccounted(rep) > 0; most *= 2 {
		var next []history.Link
		for _, lane := range rep.DeviceLanes() {
			next = append(next, newestUnread(rep.History, lane, most)...)
		}
		if err := trace(ctx, rep, next); err != nil || len(next) == 0 {
			return err
		}
	}
	return nil
}

// unaccounted returns how many segments of unread entries no release has taken.
func unaccounted(rep *replica.Replica) int64 {
	left := -int64(len(rep.Releases.Segments))
	for _, lane := range rep.DeviceLanes() {
		left += rep.History.Segments(lane, rep.History.Height(lane))
	}
	for _, in := range rep.History.Introduced.Entries {
		left -= int64(in.Besides(rep.Releases.Segments))
	}
	return left
}

// newestUnread returns at most so many snapshots of a lane, lowest first.
func newestUnread(h *history.History, lane ident.PublicKey, most int) (out []history.Link) {
	links := h.Lanes[lane]
	for i := len(links) - 1; i >= 0 && len(out) < most; i-- {
		if links[i].Entry.Kind == ledger.KindSnapshot && !h.IsRead(links[i].CID) {
			out = append(out, links[i])
		}
	}
	slices.Reverse(out)
	return out
}
