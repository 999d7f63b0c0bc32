package commits

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// ExpectHolds fetches together the bodies that a reader of locked versions would fetch one by one. The reads report what fails.
func (l *Ledger) ExpectHolds(ctx context.Context) {
	l.using.Lock()
	defer l.using.Unlock()
	if l.demand == nil {
		return
	}
	held := Held(ctx, l.rep)
	if some, err := segments.OfCommits(ctx, l.rep, commitsBefore(l.rep.History, held)); err == nil {
		l.places.put(some, false)
	}
}

// commitsBefore returns the commits that probably store the rows of some commits of locked versions.
//
// SPEC: The ordinary commit just before it stores the run.
func commitsBefore(h *history.History, held []history.Link) (before []history.Link) {
	isHeld := map[ident.CID]bool{}
	for _, commit := range held {
		isHeld[commit.CID] = true
	}
	for _, commit := range held {
		if commit.Entry.Height < 2 {
			continue
		}
		if previous := h.Lanes[commit.Entry.Lane][commit.Entry.Height-2]; previous.IsBucketCommit() && !isHeld[previous.CID] {
			before = append(before, previous)
		}
	}
	return before
}

// Held returns the commits of locked versions that have or once had a hold, and are not deleted. A held commit that
// cannot be read counts as one.
func Held(ctx context.Context, rep *replica.Replica) (held []history.Link) {
	kept := rep.History.Kept()
	for _, lane := range rep.DeviceLanes() {
		for _, l := range rep.History.Lanes[lane] {
			if _, ok := kept[l.CID]; ok && l.IsBucketCommit() && !rep.Releases.IsForgotten(l.CID) {
				held = append(held, l)
			}
		}
	}
	rep.FetchBodies(ctx, held)
	return slices.DeleteFunc(held, func(l history.Link) bool {
		aside, err := segments.IsPartial(ctx, rep, l)
		return !aside && err == nil
	})
}
