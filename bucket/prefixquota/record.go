package prefixquota

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

// effect is what one transaction does to the counts.
type effect struct {
	before, after table.View
	added         map[*count]int64
	uploads       map[upload]*count // nil for one that has ended
}

// Record takes in a transaction that has changed some keys. After an error, such as ErrExceeded for the limit from Prepare,
// the counts are unchanged and the transaction must be dropped. Otherwise it must take effect.
//
// SPEC: From then on, every transaction of the epoch that changes a counted row also changes the count.
func (c *Counts) Record(before, after table.View, changed iter.Seq[[]byte], l Limit) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.places) == 0 {
		return nil
	}
	e := effect{before, after, map[*count]int64{}, map[upload]*count{}}
	keys := slices.CompactFunc(slices.SortedFunc(changed, bytes.Compare), bytes.Equal)
	for _, key := range slices.Backward(keys) { // uploads come before their parts
		if err := c.measure(e, key); err != nil {
			return err
		}
	}
	if n := c.places[l.Place]; n != nil && e.added[n] > max(0, l.Bytes-n.used) {
		return ErrExceeded
	}
	for n, added := range e.added {
		n.used += added
	}
	for u, n := range e.uploads {
		if n == nil {
			delete(c.uploads, u)
		} else {
			c.uploads[u] = n
		}
	}
	return nil
}

func (c *Counts) measure(e effect, key []byte) error {
	charge, ok := bucket.ChargeOf(key)
	if !ok {
		return nil
	}
	u := upload{charge.Bucket, charge.Upload}
	n := c.places[PlaceOf(charge.Bucket, charge.Key)]
	if _, measured := e.uploads[u]; charge.IsPart() && !measured {
		n = c.uploads[u]
	}
	if !n.covers(key) {
		return nil
	}
	was, _, failure := charge.Size(e.before)
	is, found, err := charge.Size(e.after)
	e.added[n] += is - was
	if charge.Upload != "" && !charge.IsPart() {
		if found == 0 {
			n = nil
		}
		e.uploads[u] = n
	}
	return cmp.Or(failure, err)
}
