package requests

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
)

// This file holds the day that is named for a deletion.
//
// A date that a command names for a deletion is the earliest with all waits counted.

// noteRetention sets RetainedUntil of the open requests to delete, as far as the history has their snapshots.
func (desk *Desk) noteRetention(ctx context.Context, cases []Case) {
	var known map[ident.CID]*history.Link
	for i, k := range cases {
		if !k.State.Open() || k.Request.Kind != ledger.RequestRelease {
			continue
		}
		if known == nil {
			known = desk.linksByID()
		}
		var targets []history.Link
		for _, id := range k.Request.Targets {
			if l := known[id]; l != nil {
				targets = append(targets, *l)
			}
		}
		cases[i].RetainedUntil = desk.retainedUntil(ctx, targets)
	}
}

func (desk *Desk) linksByID() map[ident.CID]*history.Link {
	all := map[ident.CID]*history.Link{}
	for _, links := range desk.History.Lanes {
		for i := range links {
			all[links[i].CID] = &links[i]
		}
	}
	return all
}

// retainedUntil proves the time of only the newest target of each lane. One that cannot be proved is left out.
func (desk *Desk) retainedUntil(ctx context.Context, targets []history.Link) (until time.Time) {
	kept, newest := desk.History.Kept(), map[ident.PublicKey]history.Link{}
	for _, l := range targets {
		if held := kept[l.CID].Against(ledger.RequestRelease); held.After(desk.Options.Now()) {
			until = later(until, held)
		}
		if l.Entry.Height > newest[l.Entry.Lane].Entry.Height {
			newest[l.Entry.Lane] = l
		}
	}
	retention := desk.TermsOf(targets...).Retention
	for _, l := range newest {
		if desk.ProveTime(ctx, &l) == nil {
			until = later(until, l.Time.Add(retention))
		}
	}
	return until
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
