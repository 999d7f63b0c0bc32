package journal

import "time"

// This file holds the rule by which a record outlives a disk that has several seats. The rule only delays what
// Seating.Enough has allowed, so the verdicts on a cut do not depend on it.

// diskPatience is how long a record that is on enough rows waits for a further seat.
const diskPatience = 5 * time.Second

// awaitsDisk reports whether a record that is on enough rows has to wait all the same. The lock is held.
//
// SPEC: In a store of one's own, a record also waits until k of its rows are outside each disk, as far as the healthy seats allow that.
func (w *Writer) awaitsDisk(b *Batch) bool {
	if w.cfg.Disk == nil || !b.canOutliveMore(w.cfg.Disk) {
		return false
	}
	if b.enoughSince.IsZero() {
		b.enoughSince = time.Now()
	}
	if time.Since(b.enoughSince) < diskPatience {
		return true
	}
	for row, q := range b.log.bench.queues {
		q.late = !b.isOn(row)
	}
	return false
}

// canOutliveMore reports whether the loss of some disk would destroy the record now, but not once the healthy seats have it.
func (b *Batch) canOutliveMore(diskOf func(Seat) string) bool {
	seating := b.log.bench.Seating
	for _, lost := range seating.Seats {
		disk := diskOf(lost)
		if disk == "" {
			continue
		}
		var flushed, expected int
		for row, seat := range seating.Seats {
			switch {
			case diskOf(seat) == disk:
			case b.isOn(row):
				flushed++
			case b.log.expects(row):
				expected++
			}
		}
		if flushed < seating.K && flushed+expected >= seating.K {
			return true
		}
	}
	return false
}

// expects reports whether a row's seat is healthy, and still gets the records of the log.
func (l *openLog) expects(row int) bool {
	q := l.bench.queues[row]
	healthy := q.holder != nil && q.failing == nil && !q.late
	return healthy && !l.out[row]
}

// hasCaughtUp reports whether the seat is owed no durable record.
func (q *queue) hasCaughtUp() bool {
	return len(q.pieces) == 0 || q.pieces[0].offset >= q.pieces[0].log.durable
}
