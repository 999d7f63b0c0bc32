package loss

import (
	"fmt"
	"slices"

	"holdfast/internal/wire"
)

// mostListed bounds each list of a Book, since an S3 key may be able to make any number of buckets.
const mostListed = 1000

// Book lists what waits for a person in a vault's buckets. The pins go by the name of their bucket.
type Book struct {
	Losses []InBucket `cbor:"losses,omitempty"` // oldest first, one for each bucket
	Drops  []Drop     `cbor:"drops,omitempty"`
	Always []string   `cbor:"always,omitempty"` // the buckets in which every loss is intended
}

// InBucket is a sudden loss that is not accepted. Times are in milliseconds.
type InBucket struct {
	Bucket string `cbor:"bucket"`
	Change Change `cbor:"change"`
	Since  int64  `cbor:"since"`          // of the state before: the last millisecond of a second
	Kept   bool   `cbor:"kept,omitempty"` // expiry leaves that state out
}

// Drop is a rewind that has removed locked versions, or weakened their locks.
type Drop struct {
	Bucket   string `cbor:"bucket"`
	Versions int64  `cbor:"versions"`
	Time     int64  `cbor:"time"`
	Accepted bool   `cbor:"accepted,omitempty"`
}

// ParseBook reads what Encode has written. No bytes are the empty Book.
func ParseBook(p []byte) (b Book, err error) {
	if len(p) == 0 {
		return b, nil
	}
	if err := wire.Decode(p, &b); err != nil {
		return Book{}, fmt.Errorf("read the list of sudden losses: %w", err)
	}
	if max(len(b.Losses), len(b.Drops), len(b.Always)) > mostListed {
		return Book{}, fmt.Errorf("read the list of sudden losses: %w: it is too long", wire.ErrMalformed)
	}
	return b, nil
}

// Encode returns no bytes for an empty Book.
func (b Book) Encode() []byte {
	if len(b.Losses)+len(b.Drops)+len(b.Always) == 0 {
		return nil
	}
	return wire.MustEncode(b)
}

// Clone returns a Book that shares nothing with this one.
func (b Book) Clone() Book {
	return Book{slices.Clone(b.Losses), slices.Clone(b.Drops), slices.Clone(b.Always)}
}

// Find returns the open loss of a bucket, or nil.
func (b Book) Find(bucket string) *InBucket {
	if i := slices.IndexFunc(b.Losses, func(l InBucket) bool { return l.Bucket == bucket }); i >= 0 {
		return &b.Losses[i]
	}
	return nil
}

// Add enters a sudden loss.
//
// SPEC: Only the oldest open loss of a bucket or source keeps a state, and a vault keeps at most five snapshots and five
// states of its buckets.
func (b *Book) Add(bucket string, s Sudden) {
	if open := b.Find(bucket); open != nil && s.Kind() == Emptied {
		open.Change.After = s.After
	} else if open == nil && !slices.Contains(b.Always, bucket) && len(b.Losses) < mostListed {
		kept := len(slices.DeleteFunc(slices.Clone(b.Losses), func(l InBucket) bool { return !l.Kept }))
		b.Losses = append(b.Losses, InBucket{bucket, s.Change, s.Since.Unix()*1000 - 1, kept < MostKept})
	}
}

// End takes out the open loss of a bucket, if there is one.
func (b *Book) End(bucket string) {
	b.Losses = slices.DeleteFunc(b.Losses, func(l InBucket) bool { return l.Bucket == bucket })
}

// AddDrop enters a drop. If the list is full, it adds to the last one.
func (b *Book) AddDrop(d Drop) {
	if n := len(b.Drops); n == mostListed {
		b.Drops[n-1].Versions, b.Drops[n-1].Accepted = b.Drops[n-1].Versions+d.Versions, false
	} else {
		b.Drops = append(b.Drops, d)
	}
}

// SetAlways says whether every loss in a bucket is intended.
func (b *Book) SetAlways(bucket string, always bool) error {
	if b.Always = slices.DeleteFunc(b.Always, func(name string) bool { return name == bucket }); !always {
		return nil
	}
	if len(b.Always) == mostListed {
		return fmt.Errorf("losses are already intended in %d buckets, which is the limit", mostListed)
	}
	b.Always = append(b.Always, bucket)
	return nil
}
