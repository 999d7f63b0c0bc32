package book

import (
	"fmt"

	"holdfast/ledger"
	"holdfast/store"
)

// This file holds the one rule that every shard passes on its way out of this node: when
// it is let go, surrendered, put into the trash and erased.
//
// SPEC: While its clock is in doubt, a holder removes no released, provisional or moved shard.
// A promise, a grace or a trash time that such a clock has counted may not be over.

// leaving returns the record of a shard that is about to leave, or ledger.ErrClockDoubt.
// The caller holds b.letting, and asks before it touches the shelf.
func (b *Book) leaving(key store.Key) (r Record, known bool, err error) {
	if err := b.Doubt(); err != nil {
		return Record{}, false, fmt.Errorf("keep shard %v: %w", key, err)
	}
	return b.Get(key)
}

// undated is Record.Until of a shard that was found while the clock was in doubt. A receipt may
// have promised it, and a hold that is dated by a clock set back would end before that promise.
const undated = ledger.Never

// foundUntil returns Record.Until for a shard that is found on the shelf now.
func (b *Book) foundUntil() int64 {
	until := b.holdUntil()
	if b.Doubt() != nil {
		return undated
	}
	return until
}

// dateHolds starts the holds that are undated.
func (b *Book) dateHolds() error {
	for after := (store.Key{}); ; {
		keys, next, err := b.Page(after, maxPending, func(r Record) bool { return r.Until == undated })
		if err != nil {
			return err
		}
		for _, key := range keys {
			if err := b.change(key, b.dated); err != nil {
				return err
			}
		}
		if after = next; !after.Vault.Defined() {
			return nil
		}
	}
}

func (b *Book) dated(r Record, known bool) (Record, bool) {
	if r.Until == undated {
		r.Until = b.foundUntil()
	}
	return r, known
}
