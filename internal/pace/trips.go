package pace

import (
	"maps"
	"sync"
	"time"
)

// This file holds the rule of how long a machine waits on a slow line. A dead node completes no round trip, so it
// lengthens no wait while others answer.

const (
	// LongTrip is the longest round trip that time limits bear.
	LongTrip = 5 * time.Second
	// LongestStretch is the most that a limit grows.
	LongestStretch = tripsInWork * LongTrip

	// TripMemory is how long a round trip counts.
	TripMemory = 2 * time.Minute

	usualTrip  = 250 * time.Millisecond // every limit has room for these
	vainMemory = 30 * time.Second       // how long a dial counts that was waited for in vain

	tripsInWork   = 12 // a first request through a relay that must be dialled takes about ten
	tripsInAnswer = 2  // a packet may be lost once
)

// Trips knows the round trips from this machine to others. The zero value is ready, and it is safe for concurrent use.
type Trips struct {
	mu        sync.Mutex
	slowest   time.Duration
	at        time.Time // when that was measured
	answered  time.Time // when any was
	open      int       // questions without an answer yet
	repeated  int       // open dials of addresses that were waited for in vain; not counted in open
	insisting int
	standing  func() time.Duration // may be nil
	vain      map[string]time.Time // when a dial of each address has outlasted the longest round trip
}

// Follow adds the round trips of connections that stay open, over which no question is asked for minutes.
// Slowest returns the slowest of them at the moment.
func (t *Trips) Follow(slowest func() time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.standing = slowest
}

// LagOf returns what is added to the usual wait for one answer, if a round trip takes so long.
func LagOf(trip time.Duration) time.Duration { return tripsInAnswer * excessOf(trip) }

func excessOf(trip time.Duration) time.Duration { return max(min(trip, LongTrip)-usualTrip, 0) }

// Ask notes a question to another machine. The caller calls ended, and only the first call counts.
func (t *Trips) Ask() (ended func(answered bool)) { return t.ask(&t.open) }

// Dial is Ask for a new connection. A command dials a dead node for each of its questions.
//
// SPEC: An address that has had those seconds in vain does not get them again for 30 seconds, except in a second round.
func (t *Trips) Dial(address string) (ended func(answered bool)) {
	if t.wasInVain(address) {
		return t.ask(&t.repeated)
	}
	begun, end := time.Now(), t.Ask()
	return func(answered bool) {
		if !answered && time.Since(begun) > LongTrip {
			t.noteInVain(address)
		}
		end(answered)
	}
}

func (t *Trips) wasInVain(address string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return time.Since(t.vain[address]) < vainMemory
}

func (t *Trips) noteInVain(address string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.vain == nil {
		t.vain = map[string]time.Time{}
	}
	maps.DeleteFunc(t.vain, func(_ string, at time.Time) bool { return time.Since(at) >= vainMemory })
	t.vain[address] = time.Now()
}

func (t *Trips) ask(open *int) (ended func(answered bool)) {
	t.count(open, 1)
	asked := time.Now()
	var once sync.Once
	return func(answered bool) {
		once.Do(func() {
			if answered {
				t.Note(time.Since(asked))
			}
			t.count(open, -1)
		})
	}
}

// Insist says that too few machines have answered, until end is called.
func (t *Trips) Insist() (end func()) {
	t.count(&t.insisting, 1)
	return func() { t.count(&t.insisting, -1) }
}

func (t *Trips) count(counter *int, change int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	*counter += change
}

// Note takes in a round trip that has just ended.
func (t *Trips) Note(trip time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.answered = time.Now()
	if trip >= t.slowest || !isRemembered(t.at) {
		t.slowest, t.at = min(trip, LongTrip), t.answered
	}
}

func isRemembered(at time.Time) bool { return time.Since(at) < TripMemory }

// Lag returns what is added now to the usual wait for one answer. Only measured round trips count.
func (t *Trips) Lag() time.Duration { return LagOf(t.slowestNow()) }

// slowestNow returns the slowest round trip that counts.
func (t *Trips) slowestNow() (trip time.Duration) {
	t.mu.Lock()
	standing := t.standing
	if isRemembered(t.at) {
		trip = t.slowest
	}
	t.mu.Unlock()
	if standing != nil {
		trip = max(trip, standing())
	}
	return trip
}

// Stretch returns what is added now to the usual limit of work on this line.
func (t *Trips) Stretch() time.Duration { return t.stretch(tripsInWork) }

// stretch returns what is added now to the limit for so many round trips. Nil adds nothing.
//
// SPEC: Each of these limits grows by twelve times what the slowest round trip of the last two minutes took beyond a quarter of a second.
func (t *Trips) stretch(trips int) time.Duration {
	if t == nil {
		return 0
	}
	extra := time.Duration(trips) * excessOf(t.slowestNow())
	t.mu.Lock()
	defer t.mu.Unlock()
	noneAnswers := t.open > 0 && !isRemembered(t.answered)
	tooFewAnswer := t.open+t.repeated > 0 && t.insisting > 0
	if noneAnswers || tooFewAnswer {
		return max(extra, LongTrip)
	}
	return extra
}
