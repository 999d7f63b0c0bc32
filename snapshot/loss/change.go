package loss

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math/bits"
	"slices"
	"time"
)

// MostKept is how many snapshots, and how many states of the buckets, a vault keeps for open losses.
const MostKept = 5

// Tally counts what a path, a bucket or the list of pins holds.
type Tally struct {
	Items int64 `cbor:"items"`
	Bytes int64 `cbor:"bytes"`
}

// Change describes a sudden loss. Above SampleSize items its figures are estimates.
type Change struct {
	Before    Tally `cbor:"before"`
	After     Tally `cbor:"after"`
	Gone      int64 `cbor:"gone"` // items
	GoneBytes int64 `cbor:"gone_bytes,omitempty"`
	// Teaches is the age up to which data goes routinely in Folders if the loss is accepted. See Routine.
	Teaches time.Duration `cbor:"teaches,omitempty"`
	Folders string        `cbor:"folders,omitempty" json:",omitempty"` // the IDs of the homes that the loss is about
}

// Kind says in one word what a loss has left.
type Kind int

// The kinds. Of several the first counts.
const (
	Emptied Kind = iota + 1
	Shrunk
	Replaced // or deleted
)

// Kind describes a change that is a sudden loss.
func (c Change) Kind() Kind {
	switch {
	case c.Before.Items > 0 && c.After.Items == 0:
		return Emptied
	case c.Before.Bytes >= leastBytes && c.After.Bytes < c.Before.Bytes/shrinkage:
		return Shrunk
	}
	return Replaced
}

// IsCut reports whether an item has shrunk so much that its data counts as lost.
func IsCut(before, after int64) bool { return after*shrinkage < before }

// OfOneItem returns the change of a stream. A look counts that both by its name and as a whole.
func (c Change) OfOneItem() Change {
	times := max(c.Before.Items, 1)
	c.Gone, c.GoneBytes = min(c.Gone, 1), c.GoneBytes/times
	for _, t := range []*Tally{&c.Before, &c.After} {
		*t = Tally{Items: min(t.Items, 1), Bytes: t.Bytes / max(t.Items, 1)}
	}
	return c
}

// Size returns the bytes that were lost. If they are not recorded, all count.
func (c Change) Size() int64 { return cmp.Or(c.GoneBytes, c.Before.Bytes) }

// ID names the loss with some key in an answer. It has changed by the time that the loss has doubled.
func (c Change) ID(key string) string {
	return fmt.Sprintf("%.3x", sha256.Sum256(fmt.Append(nil, key, bits.Len64(uint64(c.Gone)))))
}

// ChooseKept returns the states to keep for some losses, which come oldest first. Small decoys displace none that matters.
//
// SPEC: If several losses are unanswered, the vault keeps the earlier state only for the oldest loss and the four largest.
func ChooseKept[L any, S comparable](losses []L, state func(L) S, size func(L) int64) map[S]bool {
	losses = slices.Clone(losses)
	slices.SortStableFunc(losses[min(1, len(losses)):], func(a, b L) int { return cmp.Compare(size(b), size(a)) })
	kept := map[S]bool{}
	for _, l := range losses {
		if len(kept) < MostKept {
			kept[state(l)] = true
		}
	}
	return kept
}

// Shorten takes the smallest losses out of a list that is too long. The oldest and the newest stay.
func Shorten[L any](losses []L, most int, size func(L) int64) []L {
	for len(losses) > most {
		smallest := 1
		for i := 2; i < len(losses)-1; i++ {
			if size(losses[i]) <= size(losses[smallest]) {
				smallest = i
			}
		}
		losses = slices.Delete(losses, smallest, smallest+1)
	}
	return losses
}
