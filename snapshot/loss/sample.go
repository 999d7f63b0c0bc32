package loss

import (
	"slices"
	"time"
)

// SampleSize is up to how many items all are followed. Of more, as many are drawn by number, and a quarter as many by size.
const SampleSize = 1024

// member is one content of a name in the sample. Its parts are stored as they stand here, each in a list of its own.
type member struct {
	history
	plan
	path   string // the name itself; empty in a Live place, and if it is not known
	edited bool   // this look has found a sound database in its place, of about its size or larger
}

// plan has what decides whether a member may go without an alarm. A stored member may lack it.
type plan struct {
	Home home     // where it lay when it became settled
	Due  deadline // from when its expiry is planned
}

// history has its times in milliseconds.
type history struct {
	Name, Content uint64 // hashes
	Series, Area  uint32 // hashes of the name and of its top folder, without their numbers
	Size          int64
	Born, Written int64 // since when the name has been there, and the content
	Seen, Gone    int64 // the last look with it and the first without, once it has gone

	// Lot is a secret number below 1. The member is in the sample because that is below its Chance.
	Lot, Chance float32
	State       state
	Fate        fate
	Quiet       bool // it did not change between the last two whole looks
	Copy        bool // it has the content of another member, and is followed even without a Chance
	Old         bool // its date was Old at the first look
	Spared      bool // no lesson applies to it
}

type state uint8

const (
	present   state = iota
	leaving         // it has gone in this look
	missing         // it counts towards an alarm
	told            // it has raised one
	young           // it has gone before it was settled
	routine         // it has gone in a rotation, or as a person has allowed
	shrinking       // its name has much less now, and may go on to lose the rest
	dropped         // it is no longer followed
)

type fate uint8

const (
	deleted fate = iota
	cut
	overwritten
)

// weight returns how many items the member stands for.
func (m *member) weight() float64 {
	if m.Chance > 0 {
		return 1 / float64(m.Chance)
	}
	return 0
}

// age returns how old the data was when it went.
func (m *member) age() time.Duration {
	switch {
	case m.Old:
		return Old
	case m.Fate == overwritten:
		return span(m.Written, m.Gone)
	}
	return span(m.Born, m.Gone)
}

func (m *member) wasThere(at int64) bool {
	return m.Written <= at && (m.State == present || at <= m.Seen)
}

func where(all []*member, test func(*member) bool) (some []*member) {
	for _, m := range all {
		if test(m) {
			some = append(some, m)
		}
	}
	return some
}

func (t *Tracker) in(states ...state) []*member {
	return where(t.members, func(m *member) bool { return slices.Contains(states, m.State) })
}

// odds says that one in so many items is drawn, and one for so many bytes. The zero value draws all.
type odds struct{ Items, Bytes float64 }

func (o odds) chance(size int64) float32 {
	return float32(min(1, max(1/o.Items, float64(size+1)/o.Bytes)))
}

// tighten lengthens the odds until they draw no more than a sample from some members. This is priority sampling.
func (o *odds) tighten(pool []*member) {
	if len(pool) <= SampleSize {
		return
	}
	var items, bytes []float64
	for _, m := range pool {
		items = append(items, 1/float64(m.Lot))
		bytes = append(bytes, float64(m.Size+1)/float64(m.Lot))
	}
	slices.Sort(items)
	slices.Sort(bytes)
	o.Items = max(o.Items, items[len(pool)-1-SampleSize])
	o.Bytes = max(o.Bytes, bytes[len(pool)-1-SampleSize/4])
}

func (o odds) redraw(m *member) {
	if m.Chance = min(m.Chance, o.chance(m.Size)); m.Lot >= m.Chance {
		m.Chance = 0
	}
}

// oddsOf draws quiet items apart from the others, so that caches that churn do not crowd them out.
func (t *Tracker) oddsOf(quiet bool) *odds {
	if quiet {
		return &t.odds[1]
	}
	return &t.odds[0]
}

// thin keeps the sample small. A flood of new names displaces no settled one.
func (l *Look) thin() {
	drawn := where(l.in(present), func(m *member) bool { return m.Chance > 0 })
	for _, quiet := range []bool{false, true} {
		pool := where(drawn, func(m *member) bool { return m.Quiet == quiet && (!l.whole || l.met[m]) })
		l.oddsOf(quiet).tighten(pool)
		for _, m := range pool {
			if l.met[m] && l.whole {
				m.Chance = l.oddsOf(quiet).chance(m.Size)
			}
			l.oddsOf(quiet).redraw(m)
			m.Chance = max(m.Chance, l.guarded[m])
		}
	}
	l.members = slices.DeleteFunc(l.members, func(m *member) bool {
		out := m.State == dropped || m.Chance == 0 && !m.Copy
		if out && l.byName[m.Name] == m {
			delete(l.byName, m.Name)
			delete(l.met, m)
		}
		return out
	})
	l.thinAt = len(l.members) + 2*SampleSize
}

// limit draws a sample from members that thin leaves alone.
func limit(pool []*member) {
	var o odds
	o.tighten(pool)
	for _, m := range pool {
		o.redraw(m)
	}
}
