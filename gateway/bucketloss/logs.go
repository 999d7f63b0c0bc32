package bucketloss

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/snapshot/dblog"
	"holdfast/snapshot/loss"
)

// This file holds the rule for the bucket of a database's log, which takes the place of the samples.
//
// SPEC: Expiry in such a bucket is no sudden loss. It is one if the bucket vanishes, or loses a record that is younger than a day.

const (
	youngFor  = 24 * time.Hour
	mostYoung = 1 << 18 // records that are followed: three a second
)

func isLog(name string) bool {
	_, is := dblog.DatabaseOf(name)
	return is
}

// logCensus is what a restart remembers of a log's bucket. Times are in milliseconds.
type logCensus struct {
	Looked int64 `cbor:"looked"`          // the last look that found the bucket; 0 if none has
	Hours  hours `cbor:"hours,omitempty"` // of the young records
}

// hours counts records by the hour of their dates.
type hours []hourTally

type hourTally struct {
	Start int64      `cbor:"start"`
	Tally loss.Tally `cbor:"tally"`
}

// at adds the hour if it is missing.
func (h *hours) at(start int64) *loss.Tally {
	i := slices.IndexFunc(*h, func(one hourTally) bool { return one.Start == start })
	if i < 0 {
		i = len(*h)
		*h = append(*h, hourTally{Start: start})
	}
	return &(*h)[i].Tally
}

func (h *hours) count(y youngRecord, sign int64) {
	t := h.at(y.hour())
	t.Items += sign
	t.Bytes += sign * y.size
}

func (h *hours) sum() (all loss.Tally) {
	for _, one := range *h {
		all.Items += one.Tally.Items
		all.Bytes += one.Tally.Bytes
	}
	return all
}

// youngRecord is an object that was younger than a day at the last look.
type youngRecord struct{ written, size int64 }

func (y youngRecord) hour() int64 { return y.written - y.written%time.Hour.Milliseconds() }

// youngRecords are by the fingerprints of their keys.
type youngRecords map[uint64]youngRecord

// readLog takes in the changes of a log's bucket, and returns what it has lost since the last look. It changes
// nothing if it fails.
func (b *tracked) readLog(ctx context.Context, r table.Reader, name string, now time.Time) (loss.Verdict, error) {
	keys := b.changed
	if b.young == nil {
		keys = nil
	}
	oldest := now.Add(-youngFor).UnixMilli()
	found := youngRecords{}
	err := eachRecord(ctx, r, name, keys, func(o *bucket.Object) {
		if now.Sub(o.Modified).Abs() < youngFor && len(found) < mostYoung {
			found[fingerprint([]byte(o.Key))] = youngRecord{o.Modified.UnixMilli(), max(o.Size, 0)}
		}
	})
	isGone := errors.Is(err, bucket.ErrNoBucket)
	if err != nil && !isGone {
		return loss.Verdict{}, err
	}
	before := b.Log
	var lost loss.Tally
	if keys == nil || isGone {
		lost = b.replaceYoung(found, oldest)
	} else {
		lost = b.updateYoung(keys, found, oldest)
	}
	b.gone = isGone
	b.Tracker = loss.Tracker{}
	b.Log.Looked = now.UnixMilli()
	if isGone {
		b.Log = logCensus{}
	}
	hasVanished := isGone && before.Looked != 0
	if lost.Items == 0 && !hasVanished {
		return loss.Verdict{}, nil
	}
	after := b.Log.Hours.sum()
	whole := loss.Tally{Items: after.Items + lost.Items, Bytes: after.Bytes + lost.Bytes}
	change := loss.Change{Before: whole, After: after, Gone: lost.Items, GoneBytes: lost.Bytes}
	return loss.Verdict{Sudden: &loss.Sudden{Change: change, Since: loss.Mark{Time: before.Looked}, Last: before.Looked, Found: now.UnixMilli()}}, nil
}

// replaceYoung takes in a whole listing. After a restart it can only compare the hours whose records are all young.
func (b *tracked) replaceYoung(found youngRecords, oldest int64) (lost loss.Tally) {
	var counted hours
	for _, y := range found {
		counted.count(y, 1)
	}
	switch {
	case len(found) == mostYoung: // the listing has left some out
	case b.young == nil:
		for _, had := range b.Log.Hours {
			if left := counted.at(had.Start); had.Start > oldest && left.Items < had.Tally.Items {
				lost.Items += had.Tally.Items - left.Items
				lost.Bytes += max(0, had.Tally.Bytes-left.Bytes)
			}
		}
	default:
		for id, y := range b.young {
			if _, isThere := found[id]; !isThere && y.written > oldest {
				lost.Items++
				lost.Bytes += y.size
			}
		}
	}
	b.young = found
	b.Log.Hours = counted
	return lost
}

// updateYoung takes in what was found at some keys.
func (b *tracked) updateYoung(keys map[string]bool, found youngRecords, oldest int64) (lost loss.Tally) {
	for key := range keys {
		id := fingerprint([]byte(key))
		had, isFollowed := b.young[id]
		if isFollowed {
			delete(b.young, id)
			b.Log.Hours.count(had, -1)
		}
		y, isThere := found[id]
		if isThere && len(b.young) < mostYoung {
			b.young[id] = y
			b.Log.Hours.count(y, 1)
		}
		if isFollowed && !isThere && had.written > oldest {
			lost.Items++
			lost.Bytes += had.size
		}
	}
	firstHour := youngRecord{written: oldest}.hour()
	if isOver := func(one hourTally) bool { return one.Start < firstHour }; slices.ContainsFunc(b.Log.Hours, isOver) {
		b.Log.Hours = slices.DeleteFunc(b.Log.Hours, isOver)
		maps.DeleteFunc(b.young, func(_ uint64, y youngRecord) bool { return y.hour() < firstHour })
	}
	return lost
}

// eachRecord calls see with the current object at each of some keys, or at all if keys is nil. The error may be bucket.ErrNoBucket.
func eachRecord(ctx context.Context, r table.Reader, name string, keys map[string]bool, see func(*bucket.Object)) error {
	if keys == nil {
		for o, err := range bucket.Objects(ctx, r, name, "") {
			if err != nil {
				return err
			}
			if o.Key == "" { // a page that ends with it would begin the listing anew
				return errors.New("an object has no key")
			}
			see(o)
		}
		return nil
	}
	for key := range keys {
		o, err := bucket.Get(ctx, r, name, key)
		if err != nil && !errors.Is(err, bucket.ErrNoKey) {
			return err
		}
		if err == nil && o.Current() {
			see(o)
		}
	}
	return bucket.View(ctx, r, name, func(*bucket.Bucket) error { return nil })
}
