package commits

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// A command often reads little of the buckets, while the vault has a commit for each hour of its life.
//
// SPEC: A command that reads little of the buckets fetches only the bodies of the commits that it opens, and of those that introduce its segments.

// mostSingly is how many bodies are fetched one by one. Beyond that it is quicker to fetch all side by side.
const mostSingly = 160

// demand is the state of a Ledger that finds places only when a read needs them. The replica's lock guards it.
type demand struct {
	left   int   // bodies that may still be fetched one by one
	primed bool  // the places that the cache knows were taken in
	failed error // why not all places could be found; from then on each is asked for
}

func newDemand(h *history.History) *demand {
	entries := 0
	for _, lane := range h.Lanes {
		entries += len(lane)
	}
	return &demand{left: min(entries/3, mostSingly)}
}

// countOpened is called before a commit's manifest is read.
func (l *Ledger) countOpened(ctx context.Context, commit history.Link) {
	if l.demand == nil {
		return
	}
	if _, cached := l.rep.History.CachedBody(commit); !cached {
		l.demand.left--
	}
	if l.demand.left < 0 && l.demand.failed == nil {
		_ = l.findAll(ctx) // seek reports it, if a read needs what is missing
	}
}

// findAll is findPlaces, which ends the demand if it succeeds.
func (l *Ledger) findAll(ctx context.Context) error {
	d := l.demand
	d.failed = l.findPlaces(ctx)
	return d.failed
}

// seek looks for the place of a segment.
func (l *Ledger) seek(ctx context.Context, segment ident.CID) error {
	if l.demand == nil {
		_, err := l.sync(ctx)
		return err
	}
	if l.findsSingly(ctx, segment) {
		return nil
	}
	// A lost body of another commit must not stop a restore that a drill has found possible.
	if err := l.findAll(ctx); err != nil && !l.findsSingly(ctx, segment) {
		return err
	}
	return nil
}

// findsSingly looks in the cache, and then asks a member. A failure matters only if findPlaces meets it too.
func (l *Ledger) findsSingly(ctx context.Context, segment ident.CID) bool {
	isAmong := func(some segments.Numbered, err error) bool {
		if err == nil {
			l.places.put(some, false)
		}
		_, known := l.places.get(segment)
		return known
	}
	d := l.demand
	if !d.primed {
		if d.primed = true; isAmong(segments.OfReadCommits(l.rep)) {
			return true
		}
	}
	d.left--
	mayAsk := d.left >= 0 || d.failed != nil
	return mayAsk && isAmong(segments.OfCommitWith(ctx, l.rep, segment))
}
