package requests

import (
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// undoOrder returns the releases that an undo of some cases has to cover. Proved ones come first: strangers
// and liars can invent others.
func undoOrder(cases ...Case) []ident.CID {
	var proved, named []ident.CID
	for _, k := range cases {
		unproved := k.namedOnly()
		for _, id := range k.Undoable() {
			if unproved[id] > 0 {
				named = append(named, id)
			} else {
				proved = append(proved, id)
			}
		}
	}
	return slices.Concat(proved, named)
}

// undoAhead sends each member all undos at its own pace, once an undo has taken longer than one answer may.
// Liars can bring thousands of releases, sign no undo, and be slow about each until the trash time is over.
// An honest member's word keeps the shards even without a certificate. The caller must call stop.
//
// SPEC: A slow member MUST NOT delay a client's undos to the others.
func undoAhead(ctx context.Context, c poll.Council, key ident.PrivateKey, cases ...Case) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	all, now := undoOrder(cases...), c.Now()
	var running sync.WaitGroup
	for _, m := range c.InForce.Members {
		running.Go(func() {
			select {
			case <-ctx.Done():
				return
			case <-time.After(poll.AskLimit):
			}
			for _, release := range all {
				signed, err := signUndo(c.InForce, release, key, now)
				if err != nil || ctx.Err() != nil {
					return
				}
				limited, done := pace.Within(ctx, poll.AskLimit)
				_, _ = c.Member(m).Undo(limited, c.InForce.ID(), signed) // undoOne asks again, and reports
				done()
			}
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

func signUndo(ch ledger.Charter, release ident.CID, key ident.PrivateKey, now time.Time) (ident.Signed, error) {
	return ledger.SignUndo(key, ledger.Undo{Vault: ch.ID(), Charter: ch.CID(), Release: release, Clock: ledger.Millis(now)})
}
