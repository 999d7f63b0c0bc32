package journal

// This file holds the rule by which a record does not wait for its public-key work.
//
// SPEC: The writer draws and wraps a record's key ahead. It uses that key once, for the same recipient, and within a second.

import (
	"time"

	"holdfast/seal"
)

// keyLife keeps an idle writer from using an old key. A virtual machine that is restored from a snapshot of its memory
// would seal a second record with it.
const keyLife = time.Second

// nextKey is the key of the next record. It is for the sealer alone, and the zero value has none.
type nextKey struct {
	blank *seal.Blank
	to    seal.Recipient
	drawn time.Time // without the monotonic clock, which may stand still while the machine sleeps
}

// prepare draws a key unless there is one.
func (k *nextKey) prepare(to seal.Recipient) {
	if k.blank != nil {
		return
	}
	blank, _ := seal.NewBlank(to) // take tries again, and reports the error
	*k = nextKey{blank: blank, to: to, drawn: time.Now().Round(0)}
}

// take returns a key that no other record has.
func (k *nextKey) take(to seal.Recipient) (*seal.Blank, error) {
	prepared := *k
	*k = nextKey{}
	isFresh := time.Since(prepared.drawn).Abs() < keyLife
	if prepared.blank != nil && prepared.to == to && isFresh {
		return prepared.blank, nil
	}
	return seal.NewBlank(to)
}
