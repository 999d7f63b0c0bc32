package release

import (
	"context"
	"slices"
	"time"

	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/volume"
	"holdfast/store"
)

// This file holds the rule by which a bucket's shard leaves a node that stays. A device can write an entry that places
// a log's shard elsewhere, so the members' word is not enough: the node must have chosen to hand the shard over.
// The choice counts only if f+1 members set `found`, from their own findings or from an entry's body. That also holds
// after an operator was removed.
//
// SPEC: A stub's shard is never removed as provisional, and as moved only if the node has chosen to hand it over or is no longer admitted.

// PastDrain is the time of a full drain that was cancelled, by this node's clock.
type PastDrain struct {
	Since time.Time `json:"since"`
	Until time.Time `json:"until"`
}

// drainSlack allows for the clocks of members, and for moves that were under way at the end.
const drainSlack = 10 * time.Minute

// covers reports whether a drain has moved a shard: it was here by then, and members date its move to that time.
// One of them must be honest.
func (d PastDrain) covers(r book.Record, charter ledger.Charter, answers []ledger.Placed, i int) bool {
	if r.Until > ledger.Millis(d.Until.Add(book.Hold)) {
		return false
	}
	within := 0
	for _, a := range answers {
		at := ledger.Time(a.Shards[i].Time)
		if at.After(d.Since.Add(-drainSlack)) && at.Before(d.Until.Add(drainSlack)) {
			within++
		}
	}
	return within > charter.Faults()
}

// KeepsLog reports whether a shard stays for the sake of a log, although the answers place it, as their
// shard i, with another node.
func (m *MovedSweeper) KeepsLog(ctx context.Context, chain ledger.Chain, k store.Key, answers []ledger.Placed, i int) (keeps bool) {
	err := m.Volume.Use(ctx, func(p *volume.Stores) error {
		if keeps = p.Logs.HasStub(k); !keeps {
			return nil
		}
		r, known, err := p.Book.Get(k)
		if err != nil || !known {
			return err
		}
		drained := m.PastDrains != nil && slices.ContainsFunc(m.PastDrains(), func(d PastDrain) bool { return d.covers(r, chain.Current(), answers, i) })
		keeps = !drained && !p.Book.WasOffered(k)
		return nil
	})
	return keeps || err != nil
}
