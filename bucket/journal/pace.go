package journal

// This file holds the rule by which small records do not wait for each other's answers. It decides only when
// something is sent, and never what is durable.

import (
	"math"
	"time"

	"holdfast/internal/system/memory"
)

const (
	recordsPerTrip = 10
	leastInterval  = 2500 * time.Microsecond // each record costs a key, a signature and a flush at every holder

	// queuedAtHolder is about how many appends may wait at a holder that does not keep up.
	queuedAtHolder = 3

	// smallInFlight limits the records in flight, and the appends at one holder. It is above recordsPerTrip because a
	// record also takes time to seal and to flush.
	smallInFlight = 12

	// nearby is the round trip below which nothing is sent early: more records would cost more than the wait.
	nearby = 10 * time.Millisecond

	never = time.Duration(math.MaxInt64)
)

// speed has a holder's answer times. Load only lengthens the shortest ones, so a busy holder does not seem far away.
type speed struct {
	trip    time.Duration // the shortest of any call
	flushed time.Duration // the shortest of an append
	recent  time.Duration // a moving average of appends
}

// note takes in the time of an append. One that was large or stalled is soon forgotten.
func (s *speed) note(took time.Duration) {
	s.trip = min(s.trip, took)
	s.flushed = min(s.flushed, took)
	longest := 3 * s.flushed
	s.recent = (3*min(s.recent, longest) + min(took, longest)) / 4
	if took == s.flushed {
		s.recent = took
	}
}

// interval returns the time between appends that do not wait for each other. It is at least the time of a flush, and
// grows when answers are late: appends are then queuing on the line or at the disk, and more of them would delay all.
func (s speed) interval() time.Duration {
	if s.trip < nearby || s.flushed == never {
		return never
	}
	return max(leastInterval, s.trip/recordsPerTrip, s.flushed-s.trip, (s.recent-s.trip)/queuedAtHolder)
}

// interval returns the time between records, which is that of the slowest holder that a record must wait for.
func (b *bench) interval() time.Duration {
	var last *queue
	for _, q := range b.queues {
		if (last == nil || q.recent < last.recent) && b.Enough(func(row int) bool { return b.queues[row].recent <= q.recent }) {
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
// SPEC: A record is sent when a transaction waits for it and no other is on its way, or when it is large and fewer than four are.
// It is large with 4 MiB, or with more than 1 MiB if a transaction waits for it.
func (w *Writer) due() bool {
	b := w.batch
	isAwaited := b.wanted && len(w.flight) == 0
	// The end of an upload is sealed while the record before it is flushed.
	endsUpload := b.wanted && b.need() > joinedAppend
	isLarge := b.full() || endsUpload
	mayFollow := isLarge && len(w.flight) < memory.Pick(1, 2, fullInFlight)
	if isAwaited || mayFollow {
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
