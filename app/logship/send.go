package logship

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/snapshot/dblog"
)

const (
	// putTime is how long the gateway may take for one record.
	putTime = 2 * time.Minute
	// inOutage spaces the attempts once they have failed for a while, since each reads a whole record.
	inOutage = 4 * time.Second
	// jitter keeps a mark that comes a moment early from waiting for the next.
	jitter = time.Second / 2
	// The service warns of its clock before its marks cease to count.
	mostAhead  = dblog.MaxLead - 2*time.Second
	mostBehind = dblog.MaxLead
)

func (f *follower) sendRecords(ctx context.Context) {
	var lastNews time.Time
	lastRecord := time.Now()
	for {
		select {
		case <-f.marked:
		case <-time.After(time.Second + jitter): // marks may wait while the server is down
		case <-ctx.Done():
			return
		}
		f.mu.Lock()
		isWaiting := f.chain != nil && len(f.chain.waiting) > 0
		hasNews := isWaiting && f.chain.hasNews()
		f.mu.Unlock()
		newsAreDue := hasNews && time.Since(lastNews) >= f.Every-jitter
		heartbeatIsDue := isWaiting && time.Since(lastRecord) >= heartbeat-jitter
		if !newsAreDue && !heartbeatIsDue {
			continue
		}
		began := time.Now()
		err := f.sendWaiting(ctx)
		if ctx.Err() != nil {
			return
		}
		f.setFault(sending, err)
		if err != nil {
			if time.Since(lastRecord) > 2*heartbeat {
				pause(ctx, inOutage)
			}
			continue
		}
		lastRecord = began
		if hasNews {
			lastNews = began
		}
	}
}

// sendWaiting sends the marks that wait now, in as many records as they need.
func (f *follower) sendWaiting(ctx context.Context) error {
	f.mu.Lock()
	c := f.chain
	left := 0
	if c != nil {
		left = len(c.waiting)
	}
	f.mu.Unlock()
	for left > 0 {
		sent, err := f.sendRecord(ctx, c)
		if errors.Is(err, errChanged) {
			f.endChain(c)
		}
		if err != nil {
			return err
		}
		left -= sent
	}
	return nil
}

func (f *follower) endChain(c *chain) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.chain == c {
		f.chain = nil
	}
}

// sendRecord sends a chain's next record, and returns how many of the waiting marks that has reached.
func (f *follower) sendRecord(ctx context.Context, c *chain) (int, error) {
	f.mu.Lock()
	r := dblog.Record{Host: f.Host, Server: c.Server, Prev: c.Prev, Start: c.Sent}
	run, newest := c.nextRun(), c.newestProbe
	f.mu.Unlock()

	end, err := f.fill(&r, run[len(run)-1].at, newest)
	if err != nil {
		return 0, fmt.Errorf("read the log: %w", err)
	}
	if beyond := slices.IndexFunc(run, func(m mark) bool { return m.at.Compare(r.End()) > 0 }); beyond >= 0 {
		run = run[:beyond]
	}
	r.First = f.now().Unix()
	setMarks(&r, run)
	object, err := dblog.Encode(r)
	if err != nil {
		return 0, err
	}
	counts, err := f.put(ctx, object)
	if err != nil {
		return 0, err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	c.Sent = r.End()
	c.SentProbe = end
	c.Prev = object.Link()
	c.drop(run)
	if len(run) > 0 {
		c.sentEra = run[0].era
	}
	if counts && len(r.Marks) > 0 {
		f.history.arrived(r)
	}
	return len(run), nil
}

// fill reads a record's bytes, and returns the probe of their end. They are the ones that were marked if the newest
// mark's are still there afterwards.
func (f *follower) fill(r *dblog.Record, to dblog.Position, newest probe) (probe, error) {
	files := logFiles{f.Folder, r.Server}
	if err := files.read(r, to, f.buffer); err != nil {
		return probe{}, err
	}
	end, err := files.probeBefore(r.End())
	if err != nil {
		return probe{}, err
	}
	return end, files.verify(newest)
}

func setMarks(r *dblog.Record, run []mark) {
	if len(run) == 0 || run[0].era == nil {
		return
	}
	r.First = run[0].second
	r.Base = run[0].era.base
	r.Since = run[0].era.since
	for _, m := range run {
		r.Marks = append(r.Marks, m.at)
	}
}

// put stores a record, and compares the clocks. Marks do not count while this machine's is ahead.
func (f *follower) put(ctx context.Context, o dblog.Object) (counts bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, putTime)
	defer cancel()
	before := f.now()
	arrived, err := f.Sink.Put(ctx, o.Key, o.Body, o.Hash)
	if err != nil {
		return false, fmt.Errorf("send the log: %w", err)
	}
	if arrived.IsZero() {
		return true, nil
	}
	ahead := before.Truncate(time.Second).Sub(arrived) // the gateway's time has whole seconds
	behind := arrived.Sub(f.now()).Truncate(time.Second)
	switch {
	case ahead > mostAhead:
		f.setFault(comparingClocks, fmt.Errorf("this machine's clock is %v ahead of the gateway's; from %v on, no second can be restored", ahead, dblog.MaxLead))
	case behind > mostBehind:
		f.setFault(comparingClocks, fmt.Errorf("this machine's clock is %v behind the gateway's, so the seconds get wrong times", behind))
	default:
		f.setFault(comparingClocks, nil)
	}
	return ahead <= dblog.MaxLead, nil
}
