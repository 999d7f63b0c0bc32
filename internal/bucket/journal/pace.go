package journal

// This file holds the rule by which small records do not wait for each other's answers. It decides only when
// something is sent, and never what is durable.

import (
	"math"
	"time"
)

const (
	recordsPerTrip = 4

	// smallInFlight limits the records in flight, and the appends at one holder. It is above recordsPerTrip because a
	// record also takes time to seal and to flush.
	smallInFlight = 6

	// nearby is the round trip below which nothing is sent early: more records would cost more than the wait.
	nearby = 10 * time.Millisecond

	never = time.Duration(math.MaxInt64)
)

// speed has a holder's shortest answer times. Load only lengthens them, so a busy holder does not seem far away.
type speed struct {
	trip    time.Duration // of any call
	flushed time.Duration // of an append
}

// interval returns the time between appends that do not wait for each other. A holder flushes them one after
// another, so it is at least the time of a flush.
func (s speed) interval() time.Duration {
	if s.trip < nearby || s.flushed == never {
		return never
	}
	return max(s.trip/recordsPerTrip, s.flushed-s.trip)
}

// interval returns the time between records, which is that of the farthest holder that a record must wait for.
func (b *bench) interval() time.Duration {
	var last *queue
	for _, q := range b.queues {
		if (last == nil || q.trip < last.trip) && b.Enough(func(row int) bool { return b.queues[row].trip <= q.trip }) {
			last = q
		}
	}
	if last == nil {
		return never
	}
	return last.interval()
}

// due reports whether the batch is to be cut now. The lock is held.
//
// SPEC: A record is sent when a transaction waits for it and no other is on its way, or when it has 4 MiB and fewer than four are.
func (w *Writer) due() bool {
	b := w.batch
	if b.wanted && len(w.flight) == 0 || b.full() && len(w.flight) < fullInFlight {
		return true
	}
	size := b.need()
	for _, f := range w.flight {
		size += int64(f.sealed)
	}
	if !b.wanted || len(w.flight) >= smallInFlight || size > joinedAppend {
		return false
	}
	wait := w.bench.interval() - time.Since(w.lastCut)
	if wait > 0 {
		w.alarm.Reset(wait)
	}
	return wait <= 0
}
