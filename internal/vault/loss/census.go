package loss

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"math/rand/v2"
	"slices"
	"time"
)

// SampleSize is how many items a census remembers.
const SampleSize = 1024

// An entry of a sample is the fingerprint of the content, that of the name, and the second of its writing, or 0.
const (
	nameAt    = 8
	writtenAt = 12
	entrySize = 16
)

// Item is a file, an object or a pin.
type Item struct {
	Name    string
	Content [8]byte // a hash
	Size    int64
	// Written is zero for a file or a pin. An object counts as gone only if it was Settled, or is overwritten.
	Written time.Time
}

// filled reports whether an item counts for more than its presence.
func (it Item) filled() bool { return it.Size > 0 && !isLog(it.Name) }

func (it Item) name() uint32 { return crc32.ChecksumIEEE([]byte(it.Name)) }

func (it Item) entry() []byte {
	e := make([]byte, entrySize)
	copy(e, it.Content[:])
	binary.BigEndian.PutUint32(e[nameAt:], it.name())
	binary.BigEndian.PutUint32(e[writtenAt:], uint32(max(0, it.Written.Unix())))
	return e
}

// age returns how old the item of an entry is at a time. Files and pins are older than any limit.
func age(entry []byte, ms int64) time.Duration {
	return time.UnixMilli(ms).Sub(time.Unix(int64(binary.BigEndian.Uint32(entry[writtenAt:])), 0))
}

// Census is a state, in at most 16 KiB.
type Census struct {
	Time   int64  `cbor:"time"` // in milliseconds
	Tally  Tally  `cbor:"tally"`
	Filled int64  `cbor:"filled"` // the items from which the sample is drawn
	Sample []byte `cbor:"sample"`
	Until  int64  `cbor:"until,omitempty"` // when the next census found another state
}

func (s Census) entries() iter.Seq[[]byte] {
	return slices.Chunk(s.Sample[:len(s.Sample)/entrySize*entrySize], entrySize)
}

// Contents returns the fingerprints in the sample.
func (s Census) Contents() map[[8]byte]bool {
	all := map[[8]byte]bool{}
	for e := range s.entries() {
		all[[8]byte(e)] = true
	}
	return all
}

// Counter takes a census, and looks for the samples of earlier ones. It is for one goroutine.
type Counter struct {
	census   Census
	random   *rand.Rand
	contents map[[8]byte]bool // of the earlier samples; true once it is found
	names    map[uint32]bool
	since    int64 // the time of the newest earlier census
	older    int64 // counts the items that were written before that
}

// Count begins the census of a state that is to be compared with those of the Tracker.
func (t *Tracker) Count(now time.Time, random *rand.Rand) *Counter {
	c := &Counter{census: Census{Time: now.UnixMilli()}, random: random, contents: map[[8]byte]bool{}, names: map[uint32]bool{}}
	for _, earlier := range slices.Concat(t.Missed, t.States) {
		c.since = earlier.Time
		for e := range earlier.entries() {
			c.contents[[8]byte(e)], c.names[binary.BigEndian.Uint32(e[nameAt:])] = false, false
		}
	}
	return c
}

// Add counts an item. Each has the same chance to be in the sample.
func (c *Counter) Add(it Item) {
	s := &c.census
	if s.Tally.Items++; !it.Written.IsZero() && it.Written.UnixMilli() <= c.since {
		c.older++
	}
	if _, sought := c.contents[it.Content]; sought {
		c.contents[it.Content] = true
	}
	name := it.name()
	if _, sought := c.names[name]; sought {
		c.names[name] = true
	}
	if !it.filled() {
		return
	}
	s.Filled, s.Tally.Bytes = s.Filled+1, s.Tally.Bytes+it.Size
	if s.Filled <= SampleSize {
		s.Sample = append(s.Sample, it.entry()...)
	} else if at := c.random.Int64N(s.Filled); at < SampleSize {
		copy(s.Sample[at*entrySize:], it.entry())
	}
}

// Tally returns what was counted so far.
func (c *Counter) Tally() Tally { return c.census.Tally }

// Since compares what was counted with one of the Tracker's states.
func (c *Counter) Since(earlier Census) Change { return c.compare(earlier, 0) }

// compare counts a deleted object as gone only from some age on.
func (c *Counter) compare(earlier Census, settled time.Duration) Change {
	var gone int64
	for e := range earlier.entries() {
		counts := settled == 0 || age(e, c.census.Time) >= settled || c.names[binary.BigEndian.Uint32(e[nameAt:])]
		if counts && !c.contents[[8]byte(e)] {
			gone++
		}
	}
	if gone > 0 {
		gone = gone * earlier.Filled / int64(len(earlier.Sample)/entrySize)
	}
	return Change{Before: earlier.Tally, After: c.census.Tally, Gone: gone}
}

// span returns how long it took to write a state's objects. It is 0 for files and pins.
func (s Census) span() time.Duration {
	var ages []time.Duration
	for e := range s.entries() {
		ages = append(ages, age(e, s.Time))
	}
	if len(ages) == 0 {
		return 0
	}
	return slices.Max(ages) - slices.Min(ages)
}

// isBatch reports whether a state consists of objects that were written together, as a dump is.
func (s Census) isBatch() bool {
	return len(s.Sample) >= entrySize && binary.BigEndian.Uint32(s.Sample[writtenAt:]) != 0 && s.span() < batchTime
}

// hasWiped reports whether nearly all objects of several days are gone at once, which no rotation and no prune does.
func (c *Counter) hasWiped(s Census) bool {
	return s.Filled >= leastWiped && s.span() >= wipedSpan && 10*c.Since(s).Gone >= 9*s.Filled
}

// isProbe reports whether a state is one small object that has only just been written, as when a client tests its connection.
func (s Census) isProbe() bool {
	return s.Tally.Items == 1 && s.Tally.Bytes < leastBytes && len(s.Sample) == entrySize && age(s.Sample, s.Time) < probeTime
}

// hasBack reports whether three quarters of a state's items were counted, which is more than half of what a replacement took.
// Work goes on after a restore, so not all of them are there at the next census.
func (c *Counter) hasBack(earlier Census) bool {
	back := 0
	for e := range earlier.entries() {
		if c.contents[[8]byte(e)] {
			back++
		}
	}
	return back > 0 && 4*back >= 3*len(earlier.Sample)/entrySize
}

// without takes an object out of a census that has counted it. A rewind can take the same object out more than once,
// so those in the sample always stay counted.
func (s *Census) without(it Item) {
	if it.Written.UnixMilli() > s.Time {
		return
	}
	if !it.filled() {
		s.Tally.Items = max(s.Filled, s.Tally.Items-1)
		return
	}
	if at := bytes.Index(s.Sample, it.entry()[:writtenAt]); at%entrySize == 0 && at+entrySize <= len(s.Sample) {
		s.Sample = slices.Delete(s.Sample, at, at+entrySize)
	}
	if s.Filled > int64(len(s.Sample)/entrySize) {
		s.Filled, s.Tally = s.Filled-1, Tally{max(0, s.Tally.Items-1), max(0, s.Tally.Bytes-it.Size)}
	}
}
