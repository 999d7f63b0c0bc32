package upkeep

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/audit"
	"holdfast/node/findings"
	"holdfast/node/identity"
	"holdfast/node/members"
	"holdfast/node/nodeconfig"
	"holdfast/node/repair"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// Steward repairs the segments of the vaults of which this node is a member: it looks
// who holds what and who is gone, has repair.Plan say what is this node's to do, and the
// crew do it. What it remembers is only to be patient: all of it can be lost.
type Steward struct {
	StewardConfig
	crew     *repair.Crew
	loop     *bg.Loop
	networks *members.Scheduler
	slowWork slowWork

	counters counters
	disputes disputes

	mu             sync.Mutex
	waits          map[ident.CID]*waits         // by vault
	segmentBackoff map[segmentOf]time.Time      // segments that were given up, until then
	targetBackoff  map[target]time.Time         // new holders that failed, until then
	operatorPause  map[operatorIn]operatorPause // operators of these
	leastSpace     map[target]int64             // that seats have announced since they were last tried
	queues         map[ident.CID]*queue         // by vault
	settling       map[ident.CID]time.Time      // vaults that are only surveyed, until then
	failures       map[segmentOf]failure        // of segments that have failed lately
	owed           []owedReceipt                // to members, the oldest first
	jobs           []repair.Job                 // that were found, and are not begun
}

// StewardConfig holds the dependencies of a Steward.
type StewardConfig struct {
	Keys      identity.Keyring
	Volume    *volume.Volume
	Shelf     ownShelf                          // this node's own
	Ledgers   ownLedgers                        // and its ledgers
	Client    *ledgerrpc.Client                 // of other members
	Member    func(node ident.PublicKey) Member // another member
	Holders   *shardrpc.Client                  // of other holders
	Reads     *ReadLog                          // what could not be read of them
	Throttle  *traffic.Throttle                 // of what comes and goes
	Directory Directory                         // who is there
	Rules     RepairRules
	Takeover  *findings.Takeover
	Reached   func(ctx context.Context, charter ledger.Charter, others int) // told how many members answer
	Now       func() time.Time
	Log       *slog.Logger
}

// segmentOf names a segment of a vault.
type segmentOf struct{ vault, segment ident.CID }

// target is a new holder in one vault: what it refuses there, for want of quota or of a
// charter, it may take in another.
type target struct {
	vault ident.CID
	node  ident.PublicKey
}

// RepairRules is what node.toml says about repair.
type RepairRules struct {
	After time.Duration // how long a silent holder is waited for
	turn  time.Duration // how long a steward leaves a segment to one before it
	rate  int64         // bytes in a second
}

// Defaults of repair.
const (
	DefaultRepairRate = 64 << 20 // bytes in a second, read and written
	DefaultRepairTurn = 10 * time.Minute
)

// RepairRulesOf returns what is configured, or its defaults.
func RepairRulesOf(c nodeconfig.Config) RepairRules {
	rate := c.RepairRate
	if rate == 0 {
		rate = DefaultRepairRate
	}
	return RepairRules{After: c.RepairAfter.Or(audit.DefaultRepair), turn: c.RepairTurn.Or(DefaultRepairTurn), rate: rate}
}

// ownShelf is this node's own shard server.
type ownShelf interface {
	OpenLocal(ctx context.Context, vault ident.CID, c shardrpc.Credential) (shardrpc.Session, error)
}

// ownLedgers is this node's own ledger server.
type ownLedgers interface {
	AddPlacement(ctx context.Context, vault ident.CID, pl ledgerrpc.Placement) error
}

// Member is a member, who says how far its ledger is, and what its audits have found.
type Member interface {
	Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error)
	Unread(ctx context.Context, vault ident.CID, shards []ledger.ShardName) ([]ledgerrpc.Readable, error)
	Placed(ctx context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error)
	ledgerrpc.Auditor
}

// Directory is who else is there, and what this node offers itself.
type Directory interface {
	// Nodes returns those of some operators, each with nodes that are known to be his, and a
	// few others.
	Nodes(ctx context.Context, operators map[ident.PublicKey][]ident.PublicKey) ([]p2p.Node, error)
	// Clocks returns how far the network's are ahead of this node's, and how many say so.
	Clocks() (count int, skew time.Duration)
	Self() p2p.Node
}

// How often a steward looks, what one plan holds, and how long it is worked on before
// there is a newer one.
const (
	stewardPart = 20 // looks within one grace
	stewardMin  = 200 * time.Millisecond
	stewardMax  = time.Minute
	settlePart  = 4        // part of the time between two looks that work waits after an event
	planTasks   = 4096     // of one vault
	allTasks    = 16 << 10 // of all, but for leastTasks of each
	leastTasks  = 16
	shift       = 30 * time.Second

	// retryPart is what part of the grace a segment, or a new holder, is left alone after
	// it has failed.
	retryPart  = 10
	retryMin   = time.Second
	retryMax   = 10 * time.Minute
	retryFirst = 30 * time.Second // for a segment, which may have met only a short outage
)

// NewSteward returns a Steward that is idle until Run is called.
func NewSteward(config StewardConfig) *Steward {
	w := &Steward{StewardConfig: config}
	w.waits, w.segmentBackoff, w.targetBackoff = map[ident.CID]*waits{}, map[segmentOf]time.Time{}, map[target]time.Time{}
	w.queues, w.operatorPause = map[ident.CID]*queue{}, map[operatorIn]operatorPause{}
	w.crew = repair.NewCrew(repair.Config{
		Self: w.Keys.Cert.Node, Rate: w.Rules.rate, Limit: jobLimit, Log: w.Log, Began: w.began, Report: w.report, Moved: w.counters.carried,
	})
	w.networks = members.NewScheduler(w.Volume, w.Log)
	w.slowWork = slowWork{crew: w.crew.Beside(), loop: bg.NewLoop("repair where nodes are slow", 0, w.workSlow, bg.Log(w.Log)), slow: map[string]slowNetwork{}}
	w.slowWork.crew.Report, w.slowWork.last = w.reportSlow, map[ident.CID][]repair.Job{}
	w.leastSpace, w.failures = map[target]int64{}, map[segmentOf]failure{}
	w.settling = map[ident.CID]time.Time{}
	w.loop = bg.NewLoop("repair", w.every(), w.runOnce, bg.Jitter(w.every()/4), bg.Log(w.Log))
	return w
}

// every is the time between two looks.
func (w *Steward) every() time.Duration {
	return min(max(w.Rules.After/stewardPart, stewardMin), stewardMax)
}

// Hurry surveys a vault now, and works on it a little later. The other members need that time for
// their own surveys: one that has not seen the same event refuses a new holder.
func (w *Steward) Hurry(vault ident.CID) {
	wait := w.every() / settlePart
	w.mu.Lock()
	defer w.mu.Unlock()
	w.settling[vault] = w.Now().Add(wait)
	w.loop.Trigger()
	time.AfterFunc(wait, w.loop.Trigger)
}

// Run plans and carries out repairs until ctx ends.
func (w *Steward) Run(ctx context.Context) error { return w.networks.Within(w.loop.Run)(ctx) }

// runOnce plans for all vaults, and works on the most endangered segments until there is
// nothing left, or a newer plan is due.
func (w *Steward) runOnce(ctx context.Context) error {
	jobs, err := w.plan(ctx)
	if err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrPaused) {
		w.Log.Warn("cannot check all vaults for repair now", "error", err)
	}
	slices.SortStableFunc(jobs, func(a, b repair.Job) int { return a.Compare(b.Task) })
	if jobs = w.apart(ctx, jobs); len(jobs) > 0 {
		w.work(ctx, w.crew, jobs)
	} else {
		w.offerAgain(ctx, w.offerTo)
	}
	return nil
}

// work has a crew do jobs in their order, until a newer plan is due.
func (w *Steward) work(ctx context.Context, crew *repair.Crew, jobs []repair.Job) {
	soon, cancel := context.WithTimeout(ctx, shift)
	defer cancel()
	crew.Work(ctx, jobs, soon.Done())
	if ctx.Err() == nil {
		w.loop.Trigger()
	}
}

// plan lists what is to be done for all vaults. One that cannot be looked at keeps no
// other back.
func (w *Steward) plan(ctx context.Context) (jobs []repair.Job, err error) {
	var vaults []ident.CID
	err = w.Volume.Use(ctx, func(p *volume.Stores) error {
		vaults = p.Member.All()
		return nil
	})
	if err != nil {
		return nil, err
	}
	s := &survey{Steward: w}
	err = w.networks.Each(ctx, vaults, s.add)
	w.forget(vaults)
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.settling, func(_ ident.CID, until time.Time) bool { return !w.Now().Before(until) })
	if jobs, w.jobs = w.jobs, nil; len(w.settling) > 0 {
		jobs = slices.DeleteFunc(jobs, func(j repair.Job) bool { return !w.settling[j.Charter().ID()].IsZero() })
	}
	return jobs, err
}

// most is how many tasks the next vault's plan may have: less and less, so that the plans of
// thousands of vaults that miss shards at once fit into memory.
func (w *Steward) most() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return min(planTasks, max((allTasks-len(w.jobs))/4, leastTasks))
}

// report takes in what became of a job.
func (w *Steward) report(r repair.Result) {
	at := segmentOf{r.Charter().ID(), r.Segment.CID}
	w.settle(at, r)
	if r.Slow {
		w.isSlow(context.Background(), at.vault)
	}
	log := w.Log.With("vault", at.vault.String(), "segment", at.segment.String())
	switch {
	case r.Err == nil:
		log.Debug("repaired", "rows", r.Rows, "moved", r.Move)
	case errors.Is(r.Err, repair.ErrIllCoded):
		w.recordIllCoded(context.Background(), at)
	case errors.Is(r.Err, context.Canceled) && !r.Slow:
	case errors.Is(r.Err, repair.ErrSlow):
		log.Info("the nodes of a vault are slow: it is repaired separately")
	default:
		log.Warn("not repaired for now", "rows", r.Rows, "error", r.Err)
	}
	w.counters.take(r)
}

// settle remembers who is to be left alone for a while: a new holder that has failed, or
// else the segment.
func (w *Steward) settle(at segmentOf, r repair.Result) {
	pause := min(max(w.Rules.After/retryPart, retryMin), retryMax)
	until := w.Now().Add(pause)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queue(at.vault).ended()
	if r.Slow && r.Err != nil {
		w.queue(at.vault).failedSlowly = w.Now()
	}
	var failed *repair.TargetError
	switch {
	case r.Err == nil:
		// What does not count although it was recorded is not done again at once.
		w.segmentBackoff[at] = w.Now().Add(min(pause, time.Minute))
	case errors.As(r.Err, &failed):
		w.targetBackoff[target{at.vault, failed.Node}] = until
		w.pauseOperator(at.vault, r, failed.Node, pause)
	default:
		w.segmentBackoff[at] = w.Now().Add(w.pauseAfter(at, r, pause))
	}
}

// failure is the last one of a segment.
type failure struct {
	at    time.Time
	pause time.Duration // that has followed it
}

// pauseAfter notes a failure, and returns how long its segment is left alone. The caller holds the lock.
//
// SPEC: After any other failure, the segment waits for 30 seconds. That doubles with each failure, up to ten minutes.
// ... A slow failure costs the ten minutes at once, unless it is the segment's first.
func (w *Steward) pauseAfter(at segmentOf, r repair.Result, longest time.Duration) time.Duration {
	pause := min(max(2*w.failures[at].pause, retryFirst), longest)
	isFirst := w.failures[at].at.IsZero() // an outage makes any job slow
	if r.Slow && !isFirst {
		pause = longest
	}
	w.failures[at] = failure{w.Now(), pause}
	return pause
}

// forget drops what is remembered of vaults other than these, which are sorted, and of failures whose
// time is over.
func (w *Steward) forget(vaults []ident.CID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.Now()
	gone := func(v ident.CID) bool {
		_, kept := slices.BinarySearchFunc(vaults, v, ident.CID.Compare)
		return !kept
	}
	maps.DeleteFunc(w.waits, func(v ident.CID, _ *waits) bool { return gone(v) })
	maps.DeleteFunc(w.leastSpace, func(at target, _ int64) bool { return gone(at.vault) })
	maps.DeleteFunc(w.queues, func(v ident.CID, _ *queue) bool { return gone(v) })
	maps.DeleteFunc(w.slowWork.last, func(v ident.CID, _ []repair.Job) bool { return gone(v) })
	maps.DeleteFunc(w.operatorPause, func(at operatorIn, p operatorPause) bool {
		return w.pauseTime(at.vault).Sub(p.since) > p.length+w.Rules.After
	})
	w.Takeover.KeepOnly(vaults)
	for at, until := range w.segmentBackoff {
		if !now.Before(until) {
			delete(w.segmentBackoff, at)
		}
	}
	maps.DeleteFunc(w.failures, func(_ segmentOf, f failure) bool { return now.Sub(f.at) > f.pause+retryMax })
	for at, until := range w.targetBackoff {
		if !now.Before(until) {
			delete(w.targetBackoff, at)
		}
	}
}

// targetBackedOff reports whether a new holder is left alone.
func (w *Steward) targetBackedOff(at target) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	until, struck := w.targetBackoff[at]
	return struck && w.Now().Before(until)
}

// segmentBackedOff reports whether a segment is left alone.
func (w *Steward) segmentBackedOff(at segmentOf) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	until, given := w.segmentBackoff[at]
	return given && w.Now().Before(until)
}
