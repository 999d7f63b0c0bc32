package loss

import (
	"encoding/binary"
	"slices"
	"time"
)

// census is how earlier releases remembered a state. The first look is compared with it, so that an upgrade hides no wipe.
type census struct {
	Time   int64  `cbor:"time"`
	Tally  Tally  `cbor:"tally"`
	Sample []byte `cbor:"sample"` // entries of 16 bytes that begin with a fingerprint
}

// OfSize returns a Tracker that knows only the size of a state. Its first look finds a loss if that is Emptied or Shrunk.
func OfSize(size Tally, at time.Time) Tracker {
	return Tracker{States: []census{{Time: at.UnixMilli(), Tally: size}}}
}

func (c census) contents() (all Contents) {
	for entry := range slices.Chunk(c.Sample[:len(c.Sample)/16*16], 16) {
		all = append(all, binary.BigEndian.Uint64(entry))
	}
	return all
}

// Held returns what the last look has counted, also that of an earlier release.
func (t *Tracker) Held() Tally {
	if len(t.States) > 0 {
		return t.lastCensus().Tally
	}
	return t.Tally
}

func (t *Tracker) lastCensus() census {
	if len(t.States) == 0 {
		return census{}
	}
	return t.States[len(t.States)-1]
}

func (l *Look) judgeCensus() *Sudden {
	old := l.lastCensus()
	had, gone := old.contents(), len(l.unseen)
	c := Change{Before: old.Tally, After: l.after, Gone: int64(gone) * old.Tally.Items / int64(max(len(had), 1))}
	if replaced := gone >= manyItems && 2*gone > len(had); !replaced && c.Kind() == Replaced {
		return nil
	}
	return &Sudden{Change: c, Since: Mark{Time: old.Time}, Had: had, Last: old.Time, Found: l.now}
}
