package loss

import (
	"encoding/binary"
	"slices"
	"strings"
	"time"
)

// Tracker follows one path, one bucket or the pins from look to look. The zero value has seen nothing.
// Call Pack before storing it.
type Tracker struct {
	Mark    `cbor:"last,omitzero"`
	Scanned int64    `cbor:"scanned,omitempty"` // the time of the last whole look
	Marks   []Mark   `cbor:"marks,omitempty"`   // the last looks that saw the members which have gone
	Salt    []byte   `cbor:"salt,omitempty"`    // of the lots
	Sample  []byte   `cbor:"sample,omitempty"`
	Plans   []byte   `cbor:"plans,omitempty" json:",omitempty"` // in the order of Sample
	Names   []byte   `cbor:"names,omitempty" json:",omitempty"` // the same, each ended by a zero byte
	Folders []folder `cbor:"folders,omitempty"`
	Awaited int      `cbor:"awaited,omitempty"` // how many members must return for the last loss to count as restored
	States  []census `cbor:"states,omitempty"`  // only read, and replaced at the first look

	Began int64 `cbor:"began,omitempty" json:",omitempty"` // the time of a writer's first look at a bucket

	Git []uint32 `cbor:"git,omitempty" json:",omitempty"` // sorted hashes of the packs and branches at the last look

	members []*member
	odds    [2]odds
	losing  bool // the last loss goes on
	news    News // that waits for a look in which no folder goes
}

// Mark is the state at one look.
type Mark struct {
	Time     int64  `cbor:"time"` // in milliseconds
	Tally    Tally  `cbor:"tally"`
	Snapshot string `cbor:"snapshot,omitempty"` // the caller may set it after the look
}

// Pack brings Sample, Plans and Names up to date.
func (t *Tracker) Pack() {
	if t.members == nil {
		return
	}
	t.Sample, t.Plans, t.Names = nil, nil, nil
	for _, m := range t.members { // their sizes are fixed
		t.Sample, _ = binary.Append(t.Sample, binary.BigEndian, &m.history)
		t.Plans, _ = binary.Append(t.Plans, binary.BigEndian, &m.plan)
		t.Names = append(append(t.Names, m.path...), 0)
	}
	if len(t.Names) == len(t.members) { // none is known
		t.Names = nil
	}
}

// Clone returns a packed copy.
func (t *Tracker) Clone() *Tracker {
	t.Pack()
	c := *t
	c.members, c.Marks, c.Folders = nil, slices.Clone(t.Marks), slices.Clone(t.Folders)
	return &c
}

func (t *Tracker) unpack() {
	if t.members != nil {
		return
	}
	t.members = []*member{}
	plans, names := t.Plans, string(t.Names)
	for p := range slices.Chunk(t.Sample, binary.Size(history{})) {
		m := &member{}
		read, _ := binary.Decode(plans, binary.BigEndian, &m.plan) // there may be none
		plans = plans[read:]
		m.path, names, _ = strings.Cut(names, "\x00")
		_, err := binary.Decode(p, binary.BigEndian, &m.history)
		isDrawn := m.Lot > 0 && m.Lot < m.Chance && m.Chance <= 1
		if err == nil && isDrawn && m.Size >= 0 {
			t.members = append(t.members, m)
		}
	}
}

// InEvent reports whether the last look has seen data go, and has left it to a later one to find the end of that.
func (t *Tracker) InEvent() bool { return t.losing || t.news.Count > 0 }

// Unchanged takes the place of a look that would find no change, unless it returns false.
func (t *Tracker) Unchanged(now time.Time) bool {
	if t.InEvent() || span(now.UnixMilli(), t.Time) >= 2*time.Second {
		return false
	}
	t.Time = max(t.Time, now.UnixMilli())
	return true
}

// Excuse lets a name go without counting as a loss.
func (t *Tracker) Excuse(name string) {
	t.unpack()
	hash := t.hash(name)
	for _, m := range t.members {
		if m.Name == hash && m.State == present {
			m.State = dropped
			t.Tally.add(m, -1)
		}
	}
	for path := range foldersOf(name) {
		if f := t.folder(path); f != nil {
			f.Excused = true
		}
	}
}

// Forgive keeps what has gone so far from adding to a later loss.
func (t *Tracker) Forgive() {
	for _, m := range t.in(missing, shrinking) {
		m.State = dropped
	}
}

func (t *Tally) add(m *member, sign float64) {
	t.Items = max(0, t.Items+int64(sign*(m.weight()+0.5)))
	t.Bytes = max(0, t.Bytes+int64(sign*m.weight()*float64(m.Size)))
}

// Contents are the fingerprints of a sample of a state's items.
type Contents []uint64

// Set returns the fingerprints as a set.
func (c Contents) Set() map[uint64]bool {
	set := make(map[uint64]bool, len(c))
	for _, content := range c {
		set[content] = true
	}
	return set
}

// ContentsAt returns a sample of the state at a recent time, which is in milliseconds.
func (t *Tracker) ContentsAt(at int64) (all Contents) {
	t.unpack()
	for _, m := range t.members {
		if m.wasThere(at) {
			all = append(all, m.Content)
		}
	}
	return all
}
