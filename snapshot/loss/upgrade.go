package loss

import (
	"encoding/binary"
	"slices"
	"time"
)

// census is a state that was stored without members. The first look is compared with it, so that an upgrade hides no wipe.
type census struct {
	Time   int64  `cbor:"time"`
	Tally  Tally  `cbor:"tally"`
	Sample []byte `cbor:"sample"` // entries of 16 bytes that begin with a fingerprint
}

// OfSize returns a Tracker that knows only the size of a state. Its first look finds a loss if that is Emptied or Shrunk.
func OfSize(size Tally, at time.Time) Tracker {
	return Tracker{States: []census{{Time: at.UnixMilli(), Tally: size}}}
}

// OfSample is OfSize with the fingerprints of some items. Its first look also finds a loss if it does not Meet most of them.
func OfSample(size Tally, sample Contents, at time.Time) Tracker {
	t := OfSize(size, at)
	for _, mark := range sample {
		t.States[0].Sample = append(binary.BigEndian.AppendUint64(t.States[0].Sample, mark), make([]byte, 8)...)
	}
	return t
}

// Seeks reports whether fingerprints of an earlier state have yet to be met.
func (l *Look) Seeks() bool { return len(l.unseen) > 0 }

// Meet takes in the fingerprint of an item that is there.
func (l *Look) Meet(fingerprint uint64) { delete(l.unseen, fingerprint) }

func (c census) contents() (all Contents) {
	for entry := range slices.Chunk(c.Sample[:len(c.Sample)/16*16], 16) {
		all = append(all, binary.BigEndian.Uint64(entry))
	}
	return all
}

// Held returns what the last look has counted, or else the stored census.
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
