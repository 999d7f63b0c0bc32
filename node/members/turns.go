package members

import (
	"context"
	"slices"
	"sort"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule by which the vaults of one network take turns. A stolen device may be in
// its owner's network, and invent thousands of vaults there whose members take weeks to answer.
//
// SPEC: Of one subnet eight vaults are worked on at once. If others wait, four of them may take over a
// minute: half an hour, or twice their last turn, up to four hours. The vault that has waited longest and the
// quickest go next in turn. A slow vault gets a minute after each half hour of waiting

const (
	vaultsAtOnce = 8
	longAtOnce   = 4
	glance       = time.Minute
	longTurn     = 30 * time.Minute
	longestTurn  = 4 * time.Hour
)

// turn is one time that a vault was worked on.
type turn struct {
	began time.Time
	took  time.Duration
}

func (t turn) slow() bool { return t.took >= glance }

// job is the work on one vault. The scheduler's lock guards it.
type job struct {
	vault ident.CID
	work  func(ctx context.Context, vault ident.CID) error
	done  chan<- error
	last  turn      // zero before its first
	since time.Time // when it joined the queue

	began time.Time
	end   context.CancelFunc
	long  bool // it may take more than a glance
	cut   bool // its turn was ended
}

// place is where a job that was slow stands among those that wait for a long turn, or a short one, if it does.
// The vault may be quick again, and the long turns of the others can take months.
func (j *job) place(long bool) (at turn, waits bool) {
	if long {
		return j.last, true
	}
	return turn{j.since, j.last.took}, time.Since(j.since) >= longTurn
}

// network is the jobs of one subnet. The scheduler's lock guards it.
type network struct {
	name     string
	changed  chan struct{}
	running  []*job
	quickest [2]bool // goes next, among short and among long turns

	// Jobs that wait. Those that were not slow have a fixed place, and are kept in both orders: a search of
	// all of them for each turn would cost more than the work.
	slow, byAge, bySpeed []*job
}

// enqueue has a job wait.
func (w *network) enqueue(j *job) {
	if j.last.slow() {
		w.slow = append(w.slow, j)
		return
	}
	insert := func(order []*job, quickest bool) []*job {
		return slices.Insert(order, sort.Search(len(order), func(i int) bool { return j.last.before(order[i].last, quickest) }), j)
	}
	w.byAge, w.bySpeed = insert(w.byAge, false), insert(w.bySpeed, true)
}

// dequeue ends a job's wait.
func (w *network) dequeue(j *job) {
	for _, queue := range []*[]*job{&w.slow, &w.byAge, &w.bySpeed} {
		if i := slices.Index(*queue, j); i >= 0 {
			*queue = slices.Delete(*queue, i, i+1)
		}
	}
}

func (w *network) wake() {
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

func (w *network) hasLongTurn() bool {
	long := 0
	for _, j := range w.running {
		if j.long {
			long++
		}
	}
	return long < longAtOnce
}

// endTurns ends the jobs that have had their time, if others wait for their kind of turn.
func (w *network) endTurns() {
	waits := func(long bool) bool {
		return !long && len(w.byAge) > 0 || slices.ContainsFunc(w.slow, func(j *job) bool {
			_, waits := j.place(long)
			return waits
		})
	}
	for _, j := range w.running {
		took := time.Since(j.began)
		switch {
		case j.cut || took < glance:
		case j.long:
			j.cut = took >= min(max(2*j.last.took, longTurn), longestTurn) && !w.hasLongTurn() && waits(true)
		case w.hasLongTurn() && !waits(true):
			j.long = true
		default:
			j.cut = waits(false) || waits(true) && len(w.running) == vaultsAtOnce && w.hasLongTurn()
		}
		if j.cut {
			j.end()
		}
	}
}

// next takes the job from the queue that may begin now, if there is one.
func (w *network) next(stagger time.Duration) *job {
	if n := len(w.running); n == vaultsAtOnce || n > 0 && time.Since(w.running[n-1].began) < stagger {
		return nil
	}
	if w.hasLongTurn() {
		if j := w.take(true, &w.quickest[1]); j != nil {
			return j
		}
	}
	return w.take(false, &w.quickest[0])
}

// take takes a job from the queue for a long turn, or a short one.
func (w *network) take(long bool, quickest *bool) (best *job) {
	var first turn
	switch {
	case long || len(w.byAge) == 0:
	case *quickest:
		best, first = w.bySpeed[0], w.bySpeed[0].last
	default:
		best, first = w.byAge[0], w.byAge[0].last
	}
	for _, j := range w.slow {
		if at, waits := j.place(long); waits && (best == nil || at.before(first, *quickest)) {
			best, first = j, at
		}
	}
	if best != nil {
		best.long, *quickest = long, !*quickest
		w.dequeue(best)
	}
	return best
}

// before orders vaults by their last turns. One that has had none is not known to be quick.
func (t turn) before(other turn, quickest bool) bool {
	switch {
	case quickest && t.began.IsZero() != other.began.IsZero():
		return other.began.IsZero()
	case quickest && t.took != other.took:
		return t.took < other.took
	}
	return t.began.Before(other.began)
}
