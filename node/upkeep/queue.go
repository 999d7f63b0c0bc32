package upkeep

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/node/repair"
)

// queue is what a steward has still to do for one vault, as status shows it.
type queue struct {
	outlook repair.Outlook
	left    int       // of the last plan
	active  int       // of these, are worked on
	since   time.Time // when it was last empty; zero while it is

	failedSlowly time.Time // when a job last did
}

// queue returns a vault's, for a caller that holds the lock.
func (w *Steward) queue(vault ident.CID) *queue {
	q := w.queues[vault]
	if q == nil {
		q = &queue{}
		w.queues[vault] = q
	}
	return q
}

// note remembers what a plan says.
func (w *Steward) note(vault ident.CID, out repair.Outlook, tasks int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	q := w.queue(vault)
	q.outlook, q.left, q.active = out, tasks, 0
	switch {
	case tasks == 0:
		q.since = time.Time{}
	case q.since.IsZero():
		q.since = w.Now()
	}
}

// began counts a job that is worked on from now on.
func (w *Steward) began(j repair.Job) {
	w.Log.Debug("repair begins", "vault", j.Charter().ID().String(), "segment", j.Segment.CID.String(), "moved", j.Move, "bytes", j.Segment.RowSize)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queue(j.Charter().ID()).active++
}

// ended counts a job that is not worked on any more.
func (q *queue) ended() { q.left, q.active = max(q.left-1, 0), max(q.active-1, 0) }

// Status says what this node has to do, and has done, as a steward.
func (w *Steward) Status() RepairStatus {
	s := w.counters.status()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, q := range w.queues {
		s.Queue, s.Active = s.Queue+int64(q.left), s.Active+int64(q.active)
		if !q.since.IsZero() {
			s.Oldest = max(s.Oldest, w.Now().Sub(q.since).Seconds())
		}
	}
	return s
}

// IsDone reports whether the last plans have found nothing to repair or to move, for this node or for any other.
func (w *Steward) IsDone() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, q := range w.queues {
		if q.left+q.outlook.Damaged+q.outlook.Leaving > 0 {
			return false
		}
	}
	return true
}
