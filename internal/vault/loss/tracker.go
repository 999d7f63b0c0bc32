package loss

import (
	"slices"
	"time"
)

const (
	remembered = 8 // ordinary losses that say what is usual
	mostMissed = 3
)

// Tracker follows one path, one bucket or the pins from state to state. The zero value has seen none. It can be stored.
type Tracker struct {
	States []Census `cbor:"states"` // oldest first
	// Missed are the states before recent replacements. Bringing one back replaces the junk, which is no loss.
	Missed []Census `cbor:"missed,omitempty"`
	// Ordinary counts the items of the last losses that were not sudden, or were intended. At most one is added in a window.
	Ordinary []int64 `cbor:"ordinary,omitempty"`
	Noted    int64   `cbor:"noted,omitempty"` // when the last one was added
	Gone     int64   `cbor:"gone,omitempty"`  // the most that any of States has lost
}

// Sudden is a sudden loss.
type Sudden struct {
	Change
	Since time.Time // of the last state before it
}

// Observe judges a census from Count, and then remembers it. Earlier states stay for a window, so that a loss is
// noticed although each census sees only a small part of it. After a sudden loss they are forgotten.
func (t *Tracker) Observe(c *Counter, window time.Duration) (loss Sudden, found bool) {
	if slices.ContainsFunc(t.Missed, c.hasBack) { // so the replacement was not intended either
		*t = Tracker{States: []Census{c.census}}
		return Sudden{}, false
	}
	t.Missed = slices.DeleteFunc(t.Missed, func(s Census) bool { return time.UnixMilli(c.census.Time).Sub(time.UnixMilli(s.Time)) > Settled })
	var before Census
	for _, s := range t.States { // the newest of those that have lost most is the one before the loss began
		if change := c.Since(s); !loss.exceeds(change) {
			loss, before = Sudden{change, time.UnixMilli(s.Time)}, s
		}
	}
	if loss.sudden(before.Filled, t.usual()) {
		if loss.Kind() == Replaced && len(t.Missed) < mostMissed {
			t.Missed = append(t.Missed, before)
		}
		t.States, t.Gone = []Census{c.census}, 0
		return loss, true
	}
	if n := len(t.States); n > 0 && c.older > 0 && c.older >= t.States[n-1].Tally.Items { // the new state has all of it
		t.States = t.States[:n-1]
	}
	t.States, t.Gone = append(t.States, c.census), loss.Gone
	t.forget(window)
	t.States = thinned(t.States)
	return Sudden{}, false
}

// forget drops the states that are a window older than the newest. What has gone since them was ordinary.
func (t *Tracker) forget(window time.Duration) {
	newest := t.States[len(t.States)-1]
	old := func(ms int64) bool { return time.UnixMilli(newest.Time).Sub(time.UnixMilli(ms)).Abs() >= window }
	if t.Gone > 0 && len(t.States) > 1 && old(t.States[0].Time) && old(t.Noted) {
		t.note(t.Gone)
		t.Noted, t.Gone = newest.Time, 0
	}
	t.States = append(slices.DeleteFunc(t.States[:len(t.States)-1], func(s Census) bool { return old(s.Time) }), newest)
}

// exceeds reports whether a change has lost more than another one that ends in the same state.
func (c Change) exceeds(other Change) bool {
	if a, b := c.Kind(), other.Kind(); a != Replaced || b != Replaced {
		if c.Before.Bytes != other.Before.Bytes {
			return c.Before.Bytes > other.Before.Bytes
		}
		return c.Before.Items > other.Before.Items
	}
	return c.Gone > other.Gone
}

// thinned drops each state whose neighbours are closer together than three times the age of the newer one. Fewer than
// twenty remain of a day. The largest state stays, since a shrinkage counts from it.
func thinned(all []Census) []Census {
	now, largest := all[len(all)-1].Time, 0
	for i, s := range all {
		if s.Tally.Bytes >= all[largest].Tally.Bytes {
			largest = i
		}
	}
	out := all[:1]
	for i := 1; i < len(all); i++ {
		if i == len(all)-1 || i == largest || all[i+1].Time-out[len(out)-1].Time > 3*(now-all[i+1].Time) {
			out = append(out, all[i])
		}
	}
	return out
}

// usual returns the most items that have gone at least twice.
func (t *Tracker) usual() int64 {
	if len(t.Ordinary) < 2 {
		return 0
	}
	return slices.Sorted(slices.Values(t.Ordinary))[len(t.Ordinary)-2]
}

// Intended lets a sudden loss count towards what is usual, unless its data was brought back. Emptying and shrinking never become usual.
func (t *Tracker) Intended(c Change) {
	if c.Kind() == Replaced && len(t.Missed) > 0 {
		t.note(c.Gone)
	}
}

func (t *Tracker) note(gone int64) {
	t.Ordinary = append(t.Ordinary, gone)
	t.Ordinary = t.Ordinary[max(0, len(t.Ordinary)-remembered):]
}

// Excuse lets an object go without counting as a loss.
func (t *Tracker) Excuse(it Item) {
	for i := range t.States {
		t.States[i].without(it)
	}
}

// Unchanged says that the newest state still holds.
func (t *Tracker) Unchanged(now time.Time, window time.Duration) {
	if n := len(t.States); n > 0 {
		t.States[n-1].Time = now.UnixMilli()
		t.forget(window)
	}
}

// Short returns the Tracker with only its oldest and its newest state, for storing it often.
func (t *Tracker) Short() Tracker {
	short := *t
	if n := len(t.States); n > 2 {
		short.States = []Census{t.States[0], t.States[n-1]}
	}
	return short
}
