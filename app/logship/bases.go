package logship

import (
	"context"
	"fmt"
	"time"
)

const day = 24 * time.Hour

// backoff spaces the bases that follow breaks, since each reads the whole database.
type backoff struct {
	Next     time.Time `json:",omitzero"`
	Bases    int       // in a row; the one that turns the log on is no sign of trouble
	Failures int       // in a row
	Error    string    `json:",omitempty"` // of the last failure
}

func doubled(first time.Duration, times int) time.Duration { return min(first<<min(times, 16), day) }

// isDue does not trust a wait that a clock has stretched.
func (b backoff) isDue(now time.Time) bool { return !now.Before(b.Next) || b.Next.Sub(now) > day }

// begin counts an attempt as failed, which is right if the process dies of it.
func (b *backoff) begin(now time.Time) {
	if now.Sub(b.Next) > day { // the trouble is over
		b.Bases = min(b.Bases, 1)
		b.Failures = 0
	}
	b.Next = now.Add(doubled(time.Minute, b.Failures))
	b.Failures++
	b.Error = "the service has stopped"
}

func (b *backoff) end(now time.Time, err error) {
	if err != nil {
		b.Next = now.Add(doubled(time.Minute, b.Failures-1))
		b.Error = err.Error()
		return
	}
	next := now
	if b.Bases > 0 {
		next = now.Add(doubled(time.Hour, b.Bases-1))
	}
	*b = backoff{Next: next, Bases: b.Bases + 1}
}

func (b backoff) waitError() error {
	next := b.Next.Format(time.DateTime)
	if b.Error != "" {
		return fmt.Errorf("no second can be restored without a new base, which is tried again at %s: %s", next, b.Error)
	}
	return fmt.Errorf("no second can be restored without a new base, which is made at %s, or when the job runs; "+
		"the log breaks if the server deletes it too soon, as PostgreSQL does without wal_keep_size", next)
}

func (f *follower) makeBases(ctx context.Context) {
	for pause(ctx, time.Second/2) {
		if !f.needsBase() {
			f.setFault(makingBase, nil)
			continue
		}
		f.mu.Lock()
		b := f.history.Backoff
		f.mu.Unlock()
		if !b.isDue(f.now()) {
			f.setFault(makingBase, b.waitError())
			continue
		}
		during := b
		during.begin(f.now())
		f.setBackoff(during)
		err := f.MakeBase(ctx)
		if ctx.Err() != nil { // the attempt does not count
			f.setBackoff(b)
			return
		}
		during.end(f.now(), err)
		f.setBackoff(during)
	}
}

// needsBase waits for the chain's first record, so that a vault that is away uses up no attempts.
func (f *follower) needsBase() bool {
	f.mu.Lock()
	c := f.chain
	hasServer := f.health.faults[askingServer] == "" && !f.health.isStandby
	lacksBase := c != nil && c.hasArrived() && !c.hasBase()
	f.mu.Unlock()
	return hasServer && lacksBase && !readNote(f.Dir).isFor(c)
}

func (f *follower) setBackoff(b backoff) {
	f.mu.Lock()
	f.history.Backoff = b
	f.mu.Unlock()
	f.savePlace()
}
