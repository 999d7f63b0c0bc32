package clock

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
)

// This file holds the one rule of when a node does not believe its own clock.
//
// SPEC: A node's clock is in doubt after it has jumped, while it is earlier than the last time that the node
// trusted, and while it is off.

const (
	// Tolerance is how far a clock may be off.
	Tolerance = 10 * time.Minute
	// clockStep is the least difference, between two looks, that is a jump: what is
	// smaller is how clocks are set right.
	clockStep = time.Second
	// CheckEvery is how often a node calls Doubt and Remember.
	CheckEvery = 30 * time.Second

	// staleAfter is how old the recorded time may be when a node acts on its clock.
	staleAfter = 2 * CheckEvery

	clockName  = "clock"
	clockLimit = 64
)

// Watch judges the clock of this machine: against the time that has really passed
// since the start, against the last time that was written down, and against the
// clocks of other nodes. A jump is in doubt until it is taken back or the node is
// started again, which is for its operator to decide: that all clocks here jumped
// together, and agree, proves nothing.
type Watch struct {
	read   func() (wall time.Time, passed time.Duration) // passed never jumps
	asleep func() time.Duration                          // since the boot; passed leaves it out
	others func() (count int, skew time.Duration)        // the others' median less ours
	path   string                                        // of the file that remembers the time

	recording sync.Mutex // makes all callers of DoubtOrRecord wait for one write

	mu     sync.Mutex
	wall   time.Time
	passed time.Duration
	slept  time.Duration
	jumped time.Duration // all jumps together
	last   time.Time     // the latest that was written down
	saved  time.Duration // passed and slept together, at the start or at the last write
}

// NewWatch begins to watch. A file that is not there, or holds no time, says nothing; one
// that cannot be read, or is too long, is an error.
func NewWatch(dir string, now func() time.Time, others func() (int, time.Duration)) (*Watch, error) {
	start := now()
	w := &Watch{
		// Sub goes by the monotonic clock, if now's times have one.
		read:   func() (time.Time, time.Duration) { t := now(); return t.Round(0), t.Sub(start) },
		others: others, path: filepath.Join(dir, clockName),
	}
	w.asleep = timeAsleep
	if start == start.Round(0) { // such a clock is not the machine's, and does not sleep with it
		w.asleep = func() time.Duration { return 0 }
	}
	w.wall, w.passed = w.read()
	w.slept = w.asleep()
	w.saved = w.passed + w.slept
	text, err := nodeconfig.ReadFile(w.path, clockLimit)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read clock: %w", err)
	}
	if t, err := time.Parse(time.RFC3339, strings.TrimSpace(string(text))); err == nil {
		w.last = t
	}
	return w, nil
}

// Doubt returns nil while the clock can be believed, and ledger.ErrClockDoubt
// otherwise.
func (w *Watch) Doubt() error {
	count, skew := w.others()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.look()
	switch {
	case w.jumped.Abs() > Tolerance:
		return fmt.Errorf("%w: it has jumped by %v since the node was started", ledger.ErrClockDoubt, w.jumped.Round(time.Second))
	case w.last.Sub(w.wall) > Tolerance:
		cause := fmt.Errorf("%w: it shows %s, but the later time %s was already recorded (%s)", ledger.ErrClockDoubt,
			w.wall.UTC().Format(time.RFC3339), w.last.UTC().Format(time.RFC3339), w.path)
		return &AdvisedError{cause, "if the clock is correct now, remove that file and restart the node"}
	case count > 0 && skew.Abs() > Tolerance:
		return fmt.Errorf("%w: it differs by %v from the median of %d other nodes", ledger.ErrClockDoubt, -skew.Round(time.Second), count)
	}
	return nil
}

// AdvisedError is a doubt that correcting the clock may not end.
type AdvisedError struct {
	Cause error
	Next  string
}

func (e *AdvisedError) Error() string { return e.Cause.Error() + "; " + e.Next }

func (e *AdvisedError) Unwrap() error { return e.Cause }

// look adds up jumps. The caller holds the lock.
//
// SPEC: Sleep that the system's boot clock confirms is no jump.
func (w *Watch) look() {
	wall, passed := w.read()
	slept := w.asleep()
	if jump := wall.Sub(w.wall) - (passed - w.passed) - (slept - w.slept); jump.Abs() >= clockStep {
		w.jumped += jump
	}
	w.wall, w.passed = wall, passed
	w.slept = slept
}

// Remember writes the time down, unless it is in doubt, or no other node is there to agree
// with it: a clock that is ahead when the machine starts may be set right a moment later.
func (w *Watch) Remember() error {
	if count, _ := w.others(); count == 0 || w.Doubt() != nil {
		return nil
	}
	w.mu.Lock()
	now := w.wall
	if now.Before(w.last) {
		now = w.last
	}
	w.last = now
	age := w.passed + w.slept
	w.mu.Unlock()
	defer w.noteSaved(age) // a disk that refuses is not asked again at every act
	if err := atomicfile.WriteOwned(w.path, []byte(now.UTC().Format(time.RFC3339)+"\n"), 0o644); err != nil {
		return fmt.Errorf("save clock reading: %w", err)
	}
	return nil
}

// DoubtOrRecord is Doubt for a node that does not call Remember while it is idle.
//
// SPEC: Before a seat acts on its clock, it flushes the time, unless it has done so within the last minute.
func (w *Watch) DoubtOrRecord() error {
	if doubt := w.Doubt(); doubt != nil || !w.isStale() {
		return doubt
	}
	w.recording.Lock()
	defer w.recording.Unlock()
	if w.isStale() {
		_ = w.Remember() // the loop reports a failure, and a full disk must not stop deletions
	}
	return nil
}

func (w *Watch) isStale() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.passed+w.slept-w.saved >= staleAfter
}

func (w *Watch) noteSaved(age time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.saved = age
}
