package book

import (
	"fmt"

	"holdfast/store"
)

// This file holds the one rule that every shard passes on its way out of this node: when
// it is let go, surrendered, put into the trash and erased.
//
// SPEC: in doubt nothing is let go. Whatever is counted by a clock that is not believed, a
// promise, a grace or a trash time, may not be over.

// leaving returns the record of a shard that is about to leave, or ledger.ErrClockDoubt.
// The caller holds b.letting, and asks before it touches the shelf.
func (b *Book) leaving(key store.Key) (r Record, known bool, err error) {
	if err := b.Doubt(); err != nil {
		return Record{}, false, fmt.Errorf("keep shard %v: %w", key, err)
	}
	return b.Get(key)
}
