package loss

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/wire"
)

const (
	// Refill is how long a bucket may take to get a few objects' size back, as when a dump is deleted before the next is uploaded.
	Refill = 3 * time.Minute

	mostListed   = 1000 // in each list of a Book, since an S3 key may be able to make any number of buckets
	mostInBucket = 8
	leastPause   = 10 * time.Second // between two events
)

// Book lists what waits for a person in a vault's buckets. The pins go by the name of their bucket.
type Book struct {
	Losses []InBucket `cbor:"losses,omitempty"` // oldest first
	Drops  []Drop     `cbor:"drops,omitempty"`
	Always []string   `cbor:"always,omitempty"` // the buckets in which every loss is intended
	// Lessons are by bucket. Those under another key name no folders, and are not read.
	Lessons map[string]Lessons `cbor:"lessons,omitempty" json:",omitempty"`
	News    []News             `cbor:"news,omitempty" json:",omitempty"`
	// Returned are the losses whose items are back, oldest first.
	Returned []InBucket `cbor:"returned,omitempty" json:",omitempty"`
}

// InBucket is a sudden loss that is not accepted. Times are in milliseconds.
type InBucket struct {
	Bucket string `cbor:"bucket"`
	Change Change `cbor:"change"`
	Since  int64  `cbor:"since"`            // of the state before: the last millisecond of a second
	Found  int64  `cbor:"found"`            // when it last went on
	Batch  bool   `cbor:"batch,omitempty"`  // as Sudden.Batch
	Series uint32 `cbor:"series,omitempty"` // as Sudden.Series
	Last   int64  `cbor:"last,omitempty"`   // takes the place of Since if that state has expired
	First  int64  `cbor:"first,omitempty"`  // the first Since, once that has changed
	Locks  bool   `cbor:"locks,omitempty"`  // as Sudden.Locks

	Overwrites bool  `cbor:"overwrites,omitempty"` // as Sudden.Overwrites
	Seen       int64 `cbor:"seen,omitempty"`       // the date of the newest object that the looks at the loss have seen
	Newer      bool  `cbor:"newer,omitempty"`      // the bucket has got objects since, which a whole rewind would remove
	Back       int64 `cbor:"back,omitempty"`       // when its items were found again

	Kept    bool `cbor:"kept,omitempty"`    // expiry leaves that state out
	Expired bool `cbor:"expired,omitempty"` // that state is no longer there
}

// MayRefill reports whether the loss ends by itself if the bucket soon has its size again. Replacing one dump is no sudden loss.
func (l InBucket) MayRefill() bool { return l.Batch && l.Change.Gone < manyItems }

// Key is the same for as long as the loss is open.
func (l InBucket) Key() string { return fmt.Sprintf("%s/%d", l.Bucket, cmp.Or(l.First, l.Since)) }

// ID names the loss in an answer.
func (l InBucket) ID() string { return l.Change.ID(l.Key()) }

// MoveTo names another state that has the lost data.
func (l *InBucket) MoveTo(since int64) { l.First, l.Since, l.Last = cmp.Or(l.First, l.Since), since, 0 }

func (l InBucket) size() int64 { return l.Change.Size() }

// goesOnWith reports whether a further loss is of the same event, and the same state brings it back. A slow event may pause for longer.
func (l InBucket) goesOnWith(s Sudden) bool {
	pause := min(max(span(l.Since, l.Found), leastPause), runPause)
	return !l.Expired && span(l.Found, s.Since.Time) < pause && span(l.Since, s.Written) <= time.Second
}

// DropID names a bucket's drops in an answer.
const DropID = "locks"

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
	if max(len(b.Losses), len(b.Drops), len(b.Always), len(b.Lessons), len(b.News), len(b.Returned)) > mostListed {
		return Book{}, fmt.Errorf("read the list of sudden losses: %w: it is too long", wire.ErrMalformed)
	}
	return b, nil
}

// Encode returns no bytes for an empty Book.
func (b Book) Encode() []byte {
	if len(b.Losses)+len(b.Drops)+len(b.Always)+len(b.Lessons)+len(b.News)+len(b.Returned) == 0 {
		return nil
	}
	return wire.MustEncode(b)
}

// Clone returns a Book that shares nothing with this one.
func (b Book) Clone() Book {
	return Book{
		slices.Clone(b.Losses), slices.Clone(b.Drops), slices.Clone(b.Always), maps.Clone(b.Lessons), slices.Clone(b.News), slices.Clone(b.Returned),
	}
}

// Enter takes in what a look has found in a bucket.
func (b *Book) Enter(bucket string, v Verdict) {
	if slices.Contains(b.Always, bucket) {
		return
	}
	if v.Restored {
		b.TeachNothing(bucket)
		delete(b.Lessons, bucket)
	}
	if v.Sudden != nil {
		b.add(bucket, *v.Sudden)
		b.Rank()
	}
	for i, l := range b.Losses {
		b.Losses[i].Newer = l.Newer || l.IsOvertaken(bucket, v)
		if l.Bucket == bucket && v.Sudden != nil && l.Found == v.Sudden.Found {
			b.Losses[i].Seen = max(l.Seen, v.Newest)
		}
	}
	b.News = AddNews(b.News, bucket, v.News)
}

// IsOvertaken reports whether a look at a bucket is the first to see an object that is newer than the loss.
func (l InBucket) IsOvertaken(bucket string, v Verdict) bool {
	return !l.Newer && l.Bucket == bucket && v.Sudden == nil && v.Newest > max(l.Found, l.Seen)
}

// SecondBefore returns the last millisecond of the second before a time. A rewind goes to such a time.
func SecondBefore(ms int64) int64 { return ms/1000*1000 - 1 }

func (b *Book) of(bucket string) []InBucket {
	return slices.DeleteFunc(slices.Clone(b.Losses), func(l InBucket) bool { return l.Bucket != bucket })
}

// IsNew reports whether a loss would get an entry of its own.
func (b *Book) IsNew(bucket string, s Sudden) bool {
	own := b.of(bucket)
	goesOn := s.Rest || len(own) > 0 && own[len(own)-1].goesOnWith(s)
	return !goesOn && !slices.Contains(b.Always, bucket)
}

func (b *Book) add(bucket string, s Sudden) {
	own := b.of(bucket)
	l := InBucket{Bucket: bucket, Change: s.Change, Since: SecondBefore(s.Since.Time), Last: SecondBefore(s.Last), Found: s.Found, Batch: s.Batch}
	l.Series, l.Locks, l.Overwrites = s.Series, s.Locks, s.Overwrites
	if n := len(own) - 1; n >= 0 && (own[n].Since == l.Since || !b.IsNew(bucket, s)) {
		b.Losses[slices.Index(b.Losses, own[n])].grow(s)
	} else if !s.Rest {
		own = Shorten(append(own, l), mostInBucket, InBucket.size)
		b.End(func(l InBucket) bool { return l.Bucket == bucket && !slices.Contains(own, l) })
		b.Losses = Shorten(append(b.Losses, l), mostListed, InBucket.size)
	}
}

func (l *InBucket) grow(s Sudden) {
	c := &l.Change
	c.After = s.After
	c.Gone, c.GoneBytes = min(c.Gone+s.Gone, c.Before.Items), min(c.Size()+s.GoneBytes, c.Before.Bytes)
	if c.Teaches > 0 {
		c.Teaches = max(c.Teaches, s.Teaches)
	}
	if !s.Rest { // so little may be ordinary work in another folder
		c.addFolders(s.Change)
	}
	l.Found = s.Found
	l.Batch = l.Batch && s.Batch
	l.Overwrites = l.Overwrites || s.Overwrites
}

// TeachNothing says that a bucket's open losses were not intended, even if they are accepted.
func (b *Book) TeachNothing(bucket string) {
	for i, l := range b.Losses {
		if l.Bucket == bucket {
			b.Losses[i].Change.Teaches = 0
		}
	}
}

// Accept is End for losses that were intended.
func (b *Book) Accept(chosen func(InBucket) bool) []InBucket {
	ended := b.End(chosen)
	for _, l := range ended {
		if b.Lessons == nil {
			b.Lessons = map[string]Lessons{}
		}
		if own, known := b.Lessons[l.Bucket]; l.Change.Routine() > 0 && (known || len(b.Lessons) < mostListed) {
			b.Lessons[l.Bucket] = own.With(l.Change)
		}
	}
	return ended
}

// Rank sets Kept.
func (b *Book) Rank() {
	there := slices.DeleteFunc(slices.Clone(b.Losses), func(l InBucket) bool { return l.Expired })
	kept := ChooseKept(there, func(l InBucket) int64 { return l.Since }, InBucket.size)
	for i, l := range b.Losses {
		b.Losses[i].Kept = kept[l.Since]
	}
	b.rankReturned(kept)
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

// Refilled ends the loss of a bucket if the next names of the lost series have come in time.
func (b *Book) Refilled(bucket string, t *Tracker) {
	b.End(func(l InBucket) bool {
		inTime := l.Bucket == bucket && l.MayRefill() && span(l.Found, t.Time) < Refill
		return inTime && t.arrived(l.Series, l.Since) > l.size()/(2*max(l.Change.Gone, 1)) && t.Tally.Bytes-l.Change.After.Bytes >= l.size()/2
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
