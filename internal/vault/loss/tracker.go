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
	// Run is the time of the state before the last run of losses, and Losing that of the run's last census.
	Run    int64 `cbor:"run,omitempty"`
	Losing int64 `cbor:"losing,omitempty"`
	// Strict allows for nothing that the data's writer could have arranged: no loss is usual, a restore, or small beside a later state.
	Strict bool `cbor:"-"`
}

// Sudden is a sudden loss.
type Sudden struct {
	Change
	Since time.Time // of the last state before it
	Found time.Time
	Batch bool // that state's objects were written together
}

// Observe judges a census from Count, and then remembers it. Earlier states stay for a window, so that a loss is
// noticed although each census sees only a small part of it. After a sudden loss they are forgotten.
func (t *Tracker) Observe(c *Counter, window time.Duration) (loss Sudden, found bool) {
	if t.Strict {
		t.Missed, t.Ordinary = nil, nil
	}
	if slices.ContainsFunc(t.Missed, c.hasBack) { // so the replacement was not intended either
		*t = Tracker{States: []Census{c.census}}
		return Sudden{}, false
	}
	t.Missed = slices.DeleteFunc(t.Missed, func(s Census) bool { return time.UnixMilli(c.census.Time).Sub(time.UnixMilli(s.Time)) > Settled })
	t.followRun(c)
	worst, sudden := t.judge(c)
	lost := func(s Census) bool { return c.hasWiped(s) || t.Strict && c.Since(s).sudden(s.Filled, 0) }
	if sudden || slices.ContainsFunc(t.States, lost) {
		before := t.stateBefore(c)
		loss = Sudden{c.Since(before), time.UnixMilli(before.Time), time.UnixMilli(c.census.Time), before.isBatch()}
		if loss.Kind() == Replaced && len(t.Missed) < mostMissed {
			t.Missed = append(t.Missed, before)
		}
		t.States, t.Gone = []Census{c.census}, 0
		return loss, true
	}
	// A state goes if the new one has all of it. The oldest stays, since junk may be uploaded before the true objects are deleted.
	if n := len(t.States); n > 1 && c.older > 0 && c.older >= t.States[n-1].Tally.Items {
		t.States = t.States[:n-1]
	}
	if n := len(t.States); n > 0 && t.States[n-1].Until == 0 {
		t.States[n-1].Until = c.census.Time
	}
	t.States, t.Gone = append(t.States, c.census), worst.Gone
	t.forget(window)
	t.States = thinned(t.States, t.Run)
	return Sudden{}, false
}

// judge returns the change since the state that has lost most, and whether that is a sudden loss.
func (t *Tracker) judge(c *Counter) (worst Change, sudden bool) {
	for _, s := range t.States {
		if change := c.compare(s, Settled); !s.isProbe() && !worst.exceeds(change) {
			worst, sudden = change, change.sudden(s.Filled, t.usual()) || sudden && !change.exceeds(worst)
		}
	}
	return worst, sudden
}

// followRun notes whether anything has gone since the last census.
func (t *Tracker) followRun(c *Counter) {
	if len(t.States) == 0 {
		return
	}
	last := t.States[len(t.States)-1]
	if c.Since(last).Gone == 0 && c.census.Filled >= last.Filled {
		return
	}
	if time.UnixMilli(last.Time).Sub(time.UnixMilli(t.Losing)) >= runPause {
		t.Run = last.Time
	}
	t.Losing = c.census.Time
}

// stateBefore chooses the state to bring back. An earlier, ordinary loss such as a prune does not move it back.
//
// SPEC: The state before a loss is the newest of those that have lost most. States from before a pause of ten minutes in
// which nothing went count only if no later one has lost half.
func (t *Tracker) stateBefore(c *Counter) Census {
	states := slices.DeleteFunc(slices.Clone(t.States), func(s Census) bool { return s.Time < t.Run })
	halved := func(s Census) bool { return 2*c.Since(s).Gone > s.Filled || 2*c.census.Tally.Bytes < s.Tally.Bytes }
	if !slices.ContainsFunc(states, halved) {
		states = t.States
	}
	best, most := states[0], c.Since(states[0])
	for _, s := range states[1:] {
		change := c.Since(s)
		doubted := change
		if s.Filled > SampleSize { // an estimate has to be clearly larger
			doubted.Gone -= change.Gone / 10
		}
		if !most.exceeds(doubted) {
			best, most = s, change
		}
	}
	return best
}

// forget drops the states that were seen to end a window ago. What has gone since them was ordinary.
// Their own time would not do: after a day without looks, the first look may fall into a loss that goes on.
func (t *Tracker) forget(window time.Duration) {
	newest := t.States[len(t.States)-1]
	old := func(ms int64) bool { return time.UnixMilli(newest.Time).Sub(time.UnixMilli(ms)).Abs() >= window }
	ended := func(s Census) bool { return old(max(s.Time, s.Until)) }
	if t.Gone > 0 && len(t.States) > 1 && ended(t.States[0]) && old(t.Noted) {
		t.note(t.Gone)
		t.Noted, t.Gone = newest.Time, 0
	}
	t.States = append(slices.DeleteFunc(t.States[:len(t.States)-1], ended), newest)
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
// twenty remain of a day. The largest state stays, since a shrinkage counts from it, and so does that at the start of a run.
func thinned(all []Census, run int64) []Census {
	now, largest := all[len(all)-1].Time, 0
	for i, s := range all {
		if s.Tally.Bytes >= all[largest].Tally.Bytes {
			largest = i
		}
	}
	out := all[:1]
	for i := 1; i < len(all); i++ {
		if i == len(all)-1 || i == largest || all[i].Time == run || all[i+1].Time-out[len(out)-1].Time > 3*(now-all[i+1].Time) {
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

// Short returns the Tracker with only its oldest state, its newest, and that before the last run, for storing it often.
func (t *Tracker) Short() Tracker {
	short := *t
	short.States = nil
	for i, s := range t.States {
		if i == 0 || i == len(t.States)-1 || s.Time == t.Run {
			short.States = append(short.States, s)
		}
	}
	return short
}
