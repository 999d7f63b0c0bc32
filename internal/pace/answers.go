package pace

import (
	"math/bits"
	"sync"
	"sync/atomic"
	"time"
)

// Reads is what all reads of one reader share. It is safe for concurrent use.
type Reads struct {
	extra    *allowance
	arrivals *arrivals
	trials   Trials
	onTrial  atomic.Bool
}

// NewReads takes the count of all bytes that have come to this machine.
func NewReads(received func() int64) *Reads {
	return &Reads{extra: newAllowance(), arrivals: &arrivals{received: received}}
}

// Answers says from when on one kind of answer is late: after three times what answers of about the same length
// usually take, and never before the least. It is safe for concurrent use.
type Answers struct {
	*Reads
	least time.Duration

	mu       sync.Mutex
	all, far usual // of all nodes, and of those on other machines
}

// Answers returns the pace of a kind of answer that gets at least so much time.
func (r *Reads) Answers(least time.Duration) *Answers { return &Answers{Reads: r, least: least} }

// usual holds moving averages, by class; 0 is not known.
type usual [classes]time.Duration

// Lengths are told apart by powers of two above 64 KiB: below, the round trip is
// most of it.
const (
	classes    = 16
	classShift = 16
	lateFactor = 3

	// FirstLimit is how long an answer may take while it is not known what is usual, and
	// once hedging has used up what it may cost.
	FirstLimit = time.Second
)

func classOf(n int64) int { return min(bits.Len64(uint64(n)>>classShift), classes-1) }

// limit returns after which time an answer of n bytes is late. Of a length that is not
// known, the next shorter one is taken, as if time grew with length.
func (u *usual) limit(n int64) time.Duration {
	class := classOf(n)
	for c := class; c >= 0; c-- {
		if u[c] > 0 {
			return lateFactor * u[c] << (class - c)
		}
	}
	for c := class; c < classes; c++ {
		if u[c] > 0 {
			return lateFactor * u[c]
		}
	}
	return FirstLimit
}

func (u *usual) add(n int64, d time.Duration) {
	const weight = 8
	average := &u[classOf(n)]
	if *average == 0 {
		*average = max(d, 1)
	}
	*average = max(*average+(d-*average)/weight, 1)
}

// SPEC: A node on the same machine sets no pace for the others.
func (a *Answers) limit(n int64, far bool) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if far {
		return max(a.least, a.far.limit(n))
	}
	return max(a.least, a.all.limit(n))
}

// Took notes an answer of n bytes.
func (a *Answers) Took(n int64, f Finish) {
	a.extra.earn()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.all.add(n, f.Took)
	if f.Far {
		a.far.add(n, f.Took)
	}
}

// Late says what is done about a late answer. Its functions are called from another goroutine.
type Late struct {
	Cost int64 // how many requests it takes to get the same bytes elsewhere
	// Replace is called at most once: the holder sends nothing.
	Replace func()
	// Slow is called again and again while the holder sends, but would need longer than the limit for the rest.
	// It must not wait. If it is nil, Replace is called instead, and must leave the request running.
	Slow func()
	// Outpaced reports whether other holders would be clearly sooner. The answer is then slow, however busy the line is.
	// It may be nil.
	Outpaced func() bool
}

// Watch watches a download. What other answers take meanwhile counts: so one holder that is slow from the
// beginning is found by the others. Stop ends it; a function of late may be running then.
func (a *Answers) Watch(m *Meter, late Late) (stop func()) {
	w := &watch{answers: a, meter: m, late: late, share: a.arrivals.begin(m.size)}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(a.least, w.look)
	return w.stop
}

// watch is one request that is watched.
type watch struct {
	answers *Answers
	meter   *Meter
	late    Late
	share   *share

	mu      sync.Mutex
	timer   *time.Timer
	stopped bool
}

func (w *watch) look() {
	if w.due() {
		w.late.Replace()
	}
}

// due reports whether the request is to be replaced; if not, it looks again a little later.
func (w *watch) due() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stopped {
		return false
	}
	a, r := w.answers, w.meter.read()
	limit, verdict := a.limit(r.size, r.far), Keeps
	if !w.share.waits() {
		verdict = r.against(limit)
	}
	outpaced := verdict != Hangs && w.late.Outpaced != nil && w.late.Outpaced()
	if outpaced {
		verdict = Behind
	}
	isDue := func() bool { return outpaced || a.affords(w.late.Cost, r) }
	if verdict == Behind && w.late.Slow != nil {
		w.late.Slow()
	} else if verdict != Keeps && isDue() {
		w.stopped = true
		return true
	}
	w.timer.Reset(max(min(limit-r.age, a.least), a.least/4))
	return false
}

// against judges a download by the time that it should take. A short pause is not worth the loss of what has come.
//
// SPEC: A late read is replaced at once only if its holder sends nothing.
func (r reading) against(limit time.Duration) Verdict {
	silence := limit
	if r.bytes > 0 {
		silence = max(limit, Still)
	}
	switch {
	case r.age < limit:
		return Keeps
	case r.receiving >= silence:
		return Hangs
	case r.left() > limit:
		return Behind
	}
	return Keeps
}

func (w *watch) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stopped = true
	w.timer.Stop()
	w.share.end()
}

// affords reports whether more requests may be made for a late one, and counts them.
func (r *Reads) affords(requests int64, late reading) bool {
	return r.extra.spend(requests) || late.age >= FirstLimit
}

// Try gives a further source a trial against a slow download, if one may begin now. Start begins the challenger,
// or reports that there is none. Try returns when the trial is over, and reports whether the challenger has won.
// The caller ends the loser.
//
// SPEC: A reader has one further source on trial at a time.
func (r *Reads) Try(slow Download, start func() (Download, bool)) (won bool) {
	if !r.onTrial.CompareAndSwap(false, true) {
		return false
	}
	defer r.onTrial.Store(false)
	at := slow.Meter.read()
	if !r.trials.begin(slow.Node, at.idle >= trialTime) {
		return false
	}
	withstood := false
	defer func() { r.trials.end(slow.Node, withstood) }()
	if !r.affords(1, at) {
		return false
	}
	if challenger, ok := start(); ok {
		won, withstood = outruns(challenger, slow)
	}
	return won
}

// allowance bounds what hedging costs the holders: one request more for ten that were
// answered, with a few in hand. Who has waited for the time that is waited when
// nothing is known needs none.
type allowance struct {
	mu     sync.Mutex
	tenths int64
}

const (
	allowanceShare = 10
	allowanceMost  = 16
)

func newAllowance() *allowance { return &allowance{tenths: allowanceMost * allowanceShare} }

func (a *allowance) earn() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.tenths = min(a.tenths+1, allowanceMost*allowanceShare)
}

func (a *allowance) spend(requests int64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.tenths < requests*allowanceShare {
		return false
	}
	a.tenths -= requests * allowanceShare
	return true
}
