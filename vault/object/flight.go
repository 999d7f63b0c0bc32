package object

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
)

// This file holds what becomes of a row that is long on its way. Package pace judges it.

// flight is one row's way to one holder. The delivery's lock guards it while it is under way.
type flight struct {
	node   ident.PublicKey
	meter  *pace.Meter
	cancel context.CancelCauseFunc

	spare ident.PublicKey // that takes the row over; zero if none does
	alone bool            // there is no spare for it
}

// mostInFront is how much of a writer's other rows may be ahead of a request on its connection.
const mostInFront = 4 << 20

// uploads returns the comparison of so many requests.
func (w *Writer) uploads(count int) *pace.Uploads {
	u := &pace.Uploads{Count: count, Patience: w.cfg.Patience, Earlier: &w.earlier}
	if w.cfg.Line != (fastLine{}) {
		u.Queued = mostInFront
	}
	return u
}

// review gives up the flights that hang, hands those that are far behind to spares, and returns when to look again.
// Where no holder could be reached until now, all flights begin anew instead.
//
// SPEC: No transfer is given up for being slower than another while it meets the protocol's deadlines, unless another node takes it over.
func (d *delivery) review(ctx context.Context, uploads *pace.Uploads) (again time.Duration) {
	late, again := d.late(uploads)
	if len(late) == 0 {
		return again
	}
	inReach := d.w.cfg.Line.InReach(ctx)
	late, again = d.late(uploads) // that may have taken seconds
	d.mu.Lock()
	defer d.mu.Unlock()
	for shard, f := range d.flights {
		switch {
		case f == nil:
		case !inReach:
			f.meter.Restart()
		case late[f] == pace.Hangs:
			f.cancel(errStalled)
			d.flights[shard] = nil
		case late[f] == pace.Behind:
			spare, ok := d.s.batch.targets.relieve(d.s.number, shard, f.node)
			f.alone = !ok
			if ok {
				f.spare = spare
				f.cancel(nil)
				d.flights[shard] = nil
			}
		}
	}
	return again
}

// late returns the flights about which something is to be done, and when to look again. A node that hangs over
// one row is not waited for with the rows of other segments.
func (d *delivery) late(uploads *pace.Uploads) (late map[*flight]pace.Verdict, again time.Duration) {
	late, again = map[*flight]pace.Verdict{}, time.Second
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range d.flights {
		if f == nil {
			continue
		}
		verdict, wait := uploads.Judge(f.meter)
		again = min(again, wait)
		switch {
		case verdict == pace.Hangs || d.s.batch.targets.hangs(f.node):
			late[f] = pace.Hangs
		case verdict == pace.Behind && !f.alone:
			late[f] = pace.Behind
		}
	}
	return late, again
}

// meterOf returns the progress of a row; nil if it is not under way.
func (d *delivery) meterOf(shard int) *pace.Meter {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f := d.flights[shard]; f != nil {
		return f.meter
	}
	return nil
}

func (d *delivery) setFlight(shard int, f *flight) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.flights[shard] = f
}
