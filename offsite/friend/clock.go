package friend

import (
	"path/filepath"
	"strings"
	"sync"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/node/clock"
)

// This file holds the rule of which time has surely passed. No owner's clock has a part in it.
//
// SPEC: After a start, the time that counts as passed gains at most a day for each hour that the service runs.

const (
	catchUp     = 24
	passedName  = "passed"
	passedLimit = 64
)

// Clock is this machine's clock, as far as it is trusted. A jump while the process runs is in doubt, as at a node.
// A jump between two starts is believed only by degrees, which leaves days to set the clock right.
type Clock struct {
	now     func() time.Time
	running func() time.Duration // never jumps
	doubt   func() error
	file    string
	atStart time.Time // what had passed then

	mu     sync.Mutex
	passed time.Time // as recorded
}

// NewClock begins to watch the clock. Without a record, it believes the present time.
func (h Home) NewClock() (*Clock, error) {
	start := h.now()
	watch, err := clock.NewWatch(h.dir(), h.now, func() (int, time.Duration) { return 0, 0 })
	if err != nil {
		return nil, err
	}
	c := &Clock{now: h.now, doubt: watch.Doubt, file: filepath.Join(h.dir(), passedName), atStart: start.Round(0)}
	c.running = func() time.Duration { return h.now().Sub(start) }
	text, _ := typed.ReadFile(c.file, passedLimit) // one that cannot be read is none
	if recorded, err := time.Parse(time.RFC3339, strings.TrimSpace(string(text))); err == nil {
		c.atStart, c.passed = recorded, recorded
	}
	return c, nil
}

// Now returns what the clock shows.
func (c *Clock) Now() time.Time { return c.now().Round(0) }

// Passed returns a time that has surely come, or ledger.ErrClockDoubt.
func (c *Clock) Passed() (time.Time, error) {
	const longest = 10 * 365 * day // its multiple is still a Duration
	now := c.Now()                 // before the doubt, which then covers this reading
	if err := c.doubt(); err != nil {
		return time.Time{}, err
	}
	if most := c.atStart.Add(catchUp * min(c.running(), longest)); most.Before(now) {
		return most, nil
	}
	return now, nil
}

// Latest returns Now, or a later time that has been recorded.
func (c *Clock) Latest() time.Time { return later(c.Now(), c.recorded()) }

func (c *Clock) recorded() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.passed
}

// Remember records what has passed. The record never goes back.
func (c *Clock) Remember() error {
	passed, doubt := c.Passed()
	c.mu.Lock()
	defer c.mu.Unlock()
	if doubt != nil || !passed.After(c.passed) {
		return nil
	}
	c.passed = passed
	if err := linkguard.MkdirAll(filepath.Dir(c.file), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteOwned(c.file, []byte(passed.UTC().Format(time.RFC3339)+"\n"), 0o600)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
