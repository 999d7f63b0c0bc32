package commits

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault/history"
	"holdfast/vault/segments"
)

// A command reads few states of the buckets, while the vault has one for each hour of the last months.
//
// SPEC: A command that opens few bucket commits reads only their bodies, and those that their reference sets need.

// fewCommits is how many commits are opened one by one. Beyond that it is quicker to fetch all side by side.
const fewCommits = 64

// demand is what a Ledger knows while it finds places only when a read needs them.
type demand struct {
	opened   map[ident.CID]bool
	untraced []history.Link // those opened commits whose segments were not looked for yet
}

// noteOpened is called for each commit whose manifest is read. The replica's lock is held.
func (l *Ledger) noteOpened(ctx context.Context, commit history.Link) error {
	d := l.demand
	if d == nil || d.opened[commit.CID] {
		return nil
	}
	if len(d.opened) == fewCommits {
		return l.findPlaces(ctx)
	}
	d.opened[commit.CID] = true
	d.untraced = append(d.untraced, commit)
	return nil
}

// seek looks for the place of a segment: through the opened commits, the last one first, and then through all.
// The replica's lock is held.
func (l *Ledger) seek(ctx context.Context, segment ident.CID) error {
	d := l.demand
	if d == nil {
		_, err := l.sync(ctx)
		return err
	}
	for i, commit := range slices.Backward(d.untraced) {
		d.untraced = d.untraced[:i]
		some, err := segments.OfBucketCommit(ctx, l.rep, commit)
		if err != nil {
			break // it matters only if findPlaces meets it too
		}
		l.places.put(some, false)
		if _, known := l.places.get(segment); known {
			return nil
		}
	}
	return l.findPlaces(ctx)
}
