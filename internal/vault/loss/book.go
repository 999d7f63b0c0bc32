package loss

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/wire"
)

// mostListed bounds each list of a Book, since an S3 key may be able to make any number of buckets.
const mostListed = 1000

// Book lists what waits for a person in a vault's buckets. The pins go by the name of their bucket.
type Book struct {
	Losses []InBucket `cbor:"losses,omitempty"` // oldest first; of each bucket the oldest, and the largest since
	Drops  []Drop     `cbor:"drops,omitempty"`
	Always []string   `cbor:"always,omitempty"` // the buckets in which every loss is intended
}

// InBucket is a sudden loss that is not accepted. Times are in milliseconds.
type InBucket struct {
	Bucket string `cbor:"bucket"`
	Change Change `cbor:"change"`
	Since  int64  `cbor:"since"`           // of the state before: the last millisecond of a second
	Found  int64  `cbor:"found"`           // when it last went on
	Batch  bool   `cbor:"batch,omitempty"` // the objects were written together

	Kept    bool `cbor:"kept,omitempty"`    // expiry leaves that state out
	Expired bool `cbor:"expired,omitempty"` // that state is no longer there
}

// MayRefill reports whether the loss ends by itself if the bucket soon has its size again. Replacing one dump is no sudden loss.
func (l InBucket) MayRefill() bool { return l.Batch && l.Change.Before.Items < leastGone }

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

// Add enters a sudden loss. One that goes on with the bucket's last is not entered again.
func (b *Book) Add(bucket string, s Sudden) {
	if slices.Contains(b.Always, bucket) {
		return
	}
	l := InBucket{Bucket: bucket, Change: s.Change, Since: s.Since.Unix()*1000 - 1, Found: s.Found.UnixMilli(), Batch: s.Batch}
	var own []int
	for i, open := range b.Losses {
		if open.Bucket == bucket {
			own = append(own, i)
		}
	}
	if len(own) > 0 {
		switch last := &b.Losses[own[len(own)-1]]; {
		case s.Since.Sub(time.UnixMilli(last.Found)) < runPause && s.Before.Bytes <= 2*last.Change.Before.Bytes:
			if last.Found = l.Found; s.Kind() == Emptied {
				last.Change.After = s.After
			}
			return
		case len(own) > 1 && s.Before.Bytes <= last.Change.Before.Bytes:
			return
		case len(own) > 1:
			b.Losses = slices.Delete(b.Losses, own[1], own[1]+1)
		}
	}
	if b.Losses = append(b.Losses, l); len(b.Losses) > mostListed {
		smallest := slices.MinFunc(b.Losses[1:], func(x, y InBucket) int { return cmp.Compare(x.Change.Before.Bytes, y.Change.Before.Bytes) })
		b.Losses = slices.DeleteFunc(b.Losses, func(l InBucket) bool { return l == smallest })
	}
	b.Rank()
}

// Rank sets Kept.
func (b *Book) Rank() {
	var first []int
	var sizes []int64
	seen := map[string]bool{}
	for i, l := range b.Losses {
		if b.Losses[i].Kept = false; !seen[l.Bucket] && !l.Expired {
			first, sizes, seen[l.Bucket] = append(first, i), append(sizes, l.Change.Before.Bytes), true
		}
	}
	for i, kept := range ChooseKept(sizes) {
		b.Losses[first[i]].Kept = kept
	}
}

// End takes out the losses that a test chooses, and returns them.
func (b *Book) End(ends func(InBucket) bool) (ended []InBucket) {
	ended = slices.DeleteFunc(slices.Clone(b.Losses), func(l InBucket) bool { return !ends(l) })
	if len(ended) > 0 {
		b.Losses = slices.DeleteFunc(b.Losses, ends)
		b.Rank()
	}
	return ended
}

// Refilled ends the loss of a bucket that holds so much now, if that has come back in time.
func (b *Book) Refilled(bucket string, holds Tally, now time.Time) {
	b.End(func(l InBucket) bool {
		before := l.Change.Before
		return l.Bucket == bucket && l.MayRefill() && now.Sub(time.UnixMilli(l.Found)) < Refill && holds.Items > 0 && 2*holds.Bytes >= before.Bytes
	})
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
