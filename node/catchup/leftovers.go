package catchup

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/volume"
)

// This file holds how a member comes back to leftovers: moves that it was told and does not count.
// It keeps none. A second cursor for each teller stays before the first, also through a restart,
// and the teller is asked for them again.
//
// SPEC: A member asks for `placements` about the moves that it still does not count, again at growing
// intervals for about a month.

// How often leftovers are tried. Some never count, such as a repair that one member alone has accepted.
const (
	reviewFirst   = pullEvery / 2 // the wait after the first pass; it doubles
	reviewLongest = 24 * time.Hour
	reviewPasses  = 40
)

// toldPage is a page of moves that was pulled in this run.
type toldPage struct {
	next ledger.MovesCursor
	kept []ident.CID // receipts that did not count at once
}

// toldAt names a toldPage.
type toldAt struct {
	teller ident.PublicKey
	from   ledger.MovesCursor
}

// review is a series of passes through one teller's moves, each from its settled cursor on.
type review struct {
	ledgers *member.Store // another one has other cursors
	at      ledger.MovesCursor
	open    bool      // this pass has left something
	due     time.Time // the next pass; zero until this one has come to the end
	passes  int
	first   ledger.MovesCursor // where the first pass ended: what is before it has had them all
}

// reached reports whether a cursor is not before another.
func reached(at, end ledger.MovesCursor) bool {
	return end == ledger.MovesCursor{} || at.Store == end.Store && at.Next >= end.Next
}

// leftovers reviews the moves of members and former members. A liar can use up half of the time, but is not always first.
func (t *vaultPull) leftovers(ctx context.Context, charter ledger.Charter) {
	all := slices.DeleteFunc(slices.Concat(charter.Members, t.formers), func(m ledger.Member) bool { return m.Node == t.Node || t.silent[m.Node] })
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, m := range all {
		limited, cancel := context.WithTimeout(ctx, t.limit/2)
		err := t.review(limited, tellerOf(charter, m), &inquiry{vaultPull: t, teller: m, asked: all, spent: make([]time.Duration, len(all))})
		cancel()
		if err != nil {
			t.Log.Debug("moves of a member not reviewed", "member", m.Name, "vault", t.vault.String(), "reason", err)
		}
	}
}

// review goes on with the pass through a teller's moves, or begins the next if it is time.
func (t *vaultPull) review(ctx context.Context, teller ident.PublicKey, q *inquiry) error {
	r, end, err := t.resume(ctx, teller)
	if err != nil {
		return err
	}
	defer func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.reviews[pullCursor{t.vault, teller}] = r
	}()
	for pages := 0; !reached(r.at, end); pages++ {
		if pages == movesPages {
			return nil
		}
		next, open, err := t.reviewPage(ctx, toldAt{teller, r.at}, end, q)
		if err != nil {
			return err
		}
		if r.at, r.open = next, r.open || open; !r.open {
			if err := t.setSettled(ctx, teller, next); err != nil {
				return err
			}
		}
	}
	if !r.open || !r.due.IsZero() {
		return nil
	}
	if r.passes == 0 {
		r.first = r.at
	}
	r.due = t.Now().Add(min(reviewFirst<<min(r.passes, 10), reviewLongest))
	if r.passes++; r.passes < reviewPasses {
		return nil
	}
	r.passes = 0
	return t.setSettled(ctx, teller, r.first)
}

// resume returns where the review of a teller stands, and how far it has been pulled.
func (t *vaultPull) resume(ctx context.Context, teller ident.PublicKey) (r review, end ledger.MovesCursor, err error) {
	t.mu.Lock()
	r = t.reviews[pullCursor{t.vault, teller}]
	t.mu.Unlock()
	err = t.Volume.Use(ctx, func(p *volume.Stores) error {
		settled, err := p.Member.Settled(t.vault, teller)
		if err != nil {
			return err
		}
		if wait := r.due.Sub(t.Now()); r.ledgers != p.Member {
			r = review{ledgers: p.Member, at: settled}
		} else if !r.due.IsZero() && (wait <= 0 || wait > reviewLongest) {
			r.at, r.open, r.due = settled, false, time.Time{}
		}
		if reached(settled, r.first) {
			r.passes = 0
		}
		end, err = p.Member.Pulled(t.vault, teller)
		return err
	})
	return r, end, err
}

// reviewPage settles what it can of one page, and reports whether something is left. It asks nobody
// about a page of this run of which everything counts by now.
func (t *vaultPull) reviewPage(ctx context.Context, at toldAt, end ledger.MovesCursor, q *inquiry) (next ledger.MovesCursor, open bool, err error) {
	if told, ok := t.told[at]; ok {
		err := t.Volume.Use(ctx, func(p *volume.Stores) (err error) {
			ok, err = p.Member.Counts(t.vault, told.kept...)
			return err
		})
		if err != nil || ok {
			return told.next, false, err
		}
	}
	page, err := t.movesPage(ctx, q.teller, at.from)
	if err != nil || len(page.list) == 0 {
		return end, false, err
	}
	before := q.counted
	open, err = q.settle(ctx, page.list)
	if err != nil && ctx.Err() != nil && q.counted == before {
		return page.next, true, nil // or it could take the time of all later pages, in every run
	}
	return page.next, open, err
}

func (t *vaultPull) setSettled(ctx context.Context, teller ident.PublicKey, at ledger.MovesCursor) error {
	return t.Volume.Use(ctx, func(p *volume.Stores) error { return p.Member.SetSettled(t.vault, teller, at) })
}
