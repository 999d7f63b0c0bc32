package upkeep

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/p2p/ledgerrpc"
)

// This file holds the rule of what follows when a member has not taken a receipt that the steward's own ledger counts.
// The steward plans that shard no more, and the member would learn of it only when it next catches up.
//
// SPEC: When it has no other work, the steward offers the receipt again to the members that have not taken it, at most five times.

const (
	firstReoffer = 10 * time.Second // the wait doubles
	reoffers     = 5
	mostOwed     = 256 // of all vaults; the oldest are left to the members' own catching up
)

// owedReceipt is a placement that one member lacks.
type owedReceipt struct {
	vault     ident.CID
	node      ident.PublicKey
	placement ledgerrpc.Placement
	tries     int
	due       time.Time
}

// owe remembers a receipt for another try, unless it has had all of them.
func (w *Steward) owe(r owedReceipt) {
	if r.tries >= reoffers {
		return
	}
	r.due = w.Now().Add(firstReoffer << r.tries)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.owed = append(w.owed, r)
	w.owed = slices.Delete(w.owed, 0, max(len(w.owed)-mostOwed, 0))
}

// takeDue removes the receipts whose next try is due, and returns them by member.
func (w *Steward) takeDue() map[ident.PublicKey][]owedReceipt {
	w.mu.Lock()
	defer w.mu.Unlock()
	due := map[ident.PublicKey][]owedReceipt{}
	w.owed = slices.DeleteFunc(w.owed, func(r owedReceipt) bool {
		isDue := !w.Now().Before(r.due)
		if isDue {
			due[r.node] = append(due[r.node], r)
		}
		return isDue
	})
	return due
}

// offerAgain makes the tries that are due. A member that fails without refusing is asked only once.
func (w *Steward) offerAgain(ctx context.Context, offer func(context.Context, owedReceipt) error) {
	ctx, cancel := context.WithTimeout(ctx, members.AskLimit)
	defer cancel()
	fan.Each(slices.Collect(maps.Values(w.takeDue())), fan.All, func(owed []owedReceipt) {
		var err error
		for _, r := range owed {
			if err == nil || errors.Is(err, ledger.ErrReceipt) {
				err = offer(ctx, r)
			}
			if err != nil {
				r.tries++
				w.owe(r)
			}
		}
	})
}

func (w *Steward) offerTo(ctx context.Context, r owedReceipt) error {
	return w.Client.Member(r.node, ident.Signed{}).AddPlacement(ctx, r.vault, r.placement)
}
