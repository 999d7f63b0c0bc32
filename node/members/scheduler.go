package members

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/volume"
)

// This file holds the rule that slow nodes of one vault hold up no other network's work. Networks
// are worked on side by side, and a vault that no stranger has brought is a network of its own.
// How the vaults of one network take turns is in turns.go.
//
// SPEC: 32 subnets are worked on at once, each for half an hour if others wait

const (
	networksAtOnce = 32
	patience       = 30 * time.Second // after which the next run may begin
	networkTurn    = 30 * time.Minute // after which its work is ended if others wait for a slot

	maxPast = 20_000 // vaults of which the last turn is remembered: more than a node keeps
)

// Scheduler is one kind of work on the vaults of this node. Who runs it waits for its end.
type Scheduler struct {
	volume *volume.Volume
	log    *slog.Logger
	After  func(time.Duration) <-chan time.Time // the timer; time.After by default

	// Stagger is how long a vault is worked on before another of its network begins beside it.
	Stagger time.Duration

	slots   chan struct{}
	waiting atomic.Int64 // networks, for a slot
	all     sync.WaitGroup

	mu       sync.Mutex
	networks map[string]*network // that have jobs
	jobs     map[ident.CID]*job  // that wait or run
	past     map[ident.CID]turn
}

// NewScheduler returns one that groups vaults by the sources in the volume's book.
func NewScheduler(v *volume.Volume, log *slog.Logger) *Scheduler {
	return &Scheduler{
		volume: v, log: log, After: time.After, slots: make(chan struct{}, networksAtOnce),
		networks: map[string]*network{}, jobs: map[ident.CID]*job{}, past: map[ident.CID]turn{},
	}
}

// Each has f work on each vault that is not being worked on, several at once. It returns when all
// are done, or only slow ones are left, with the errors of those that are done. These go on until f
// returns, ctx ends, or their turn does; f may then be called again. Calls that overlap share one ctx.
func (n *Scheduler) Each(ctx context.Context, vaults []ident.CID, f func(ctx context.Context, vault ident.CID) error) error {
	groups, err := n.Group(ctx, vaults)
	if err != nil {
		return err
	}
	done := make(chan error, len(vaults))
	left := n.add(ctx, groups, f, done)
	late := n.After(patience)
	var errs []error
	for ; left > 0; left-- {
		select {
		case err := <-done:
			errs = append(errs, err)
		case <-late:
			n.log.Debug("the nodes of some vaults are slow; other vaults are processed without waiting for them", "vaults", left)
			return errors.Join(errs...)
		}
	}
	return errors.Join(errs...)
}

// add gives each vault that has none a job, and returns how many these are.
func (n *Scheduler) add(ctx context.Context, groups map[string][]ident.CID, f func(context.Context, ident.CID) error, done chan<- error) (added int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.past) > maxPast {
		clear(n.past)
	}
	for from, vaults := range groups {
		for _, v := range vaults {
			if j := n.jobs[v]; j != nil {
				j.work = f // the older one may carry what is stale by its turn
				continue
			}
			w := n.networks[from]
			if w == nil {
				w = &network{name: from, changed: make(chan struct{}, 1)}
				n.networks[from] = w
				n.all.Go(func() { n.serve(ctx, w) })
			}
			n.jobs[v] = &job{vault: v, work: f, done: done, last: n.past[v], since: time.Now()}
			w.enqueue(n.jobs[v])
			w.wake()
			added++
		}
	}
	return added
}

// serve works on a network's vaults until none is left, or its turn ends.
func (n *Scheduler) serve(ctx context.Context, w *network) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	if n.takeSlot(ctx) {
		defer func() { <-n.slots }()
	}
	turns := time.NewTicker(networkTurn)
	defer turns.Stop()
	looks := time.NewTicker(glance)
	defer looks.Stop()
	for n.step(ctx, w) {
		select {
		case <-w.changed:
		case <-looks.C:
		case <-turns.C: // invented vaults can keep a network going for years
			if n.waiting.Load() > 0 && len(n.slots) == networksAtOnce {
				end()
			}
		}
	}
}

// takeSlot reports false if ctx has ended first.
func (n *Scheduler) takeSlot(ctx context.Context) bool {
	n.waiting.Add(1)
	defer n.waiting.Add(-1)
	select {
	case n.slots <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// step ends and begins what is due in a network, and reports whether it still has jobs.
func (n *Scheduler) step(ctx context.Context, w *network) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	w.endTurns()
	for ctx.Err() == nil {
		j := w.next(n.Stagger)
		if j == nil {
			break
		}
		n.begin(ctx, w, j)
	}
	if len(w.running) > 0 {
		return true
	}
	for _, j := range slices.Concat(w.slow, w.byAge) { // ctx has ended
		n.finish(j, ctx.Err())
	}
	delete(n.networks, w.name)
	return false
}

// begin starts a job. The caller holds the lock.
func (n *Scheduler) begin(ctx context.Context, w *network, j *job) {
	work := j.work
	ctx, j.end = context.WithCancel(ctx)
	j.began, j.cut = time.Now(), false
	w.running = append(w.running, j)
	n.all.Go(func() {
		defer w.wake()
		defer time.AfterFunc(n.Stagger, w.wake).Stop()
		defer time.AfterFunc(glance, w.wake).Stop()
		err := work(ctx, j.vault)
		n.mu.Lock()
		defer n.mu.Unlock()
		j.end()
		again := j.cut && !j.long     // it has had no long turn yet
		if !again || !j.last.slow() { // else it keeps its place for one
			j.last = turn{j.began, time.Since(j.began)}
		}
		n.past[j.vault] = j.last
		w.running = slices.DeleteFunc(w.running, func(other *job) bool { return other == j })
		if again {
			j.since = time.Now()
			w.enqueue(j)
			return
		}
		n.finish(j, err)
	})
}

func (n *Scheduler) finish(j *job, err error) {
	delete(n.jobs, j.vault)
	j.done <- err
}

// Within runs what calls each, and then waits for all that it has begun.
func (n *Scheduler) Within(run func(ctx context.Context) error) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		defer n.all.Wait()
		return run(ctx)
	}
}

// Group sorts vaults by the networks that have brought them. A listed vault is one of its own, whoever
// brought it.
func (n *Scheduler) Group(ctx context.Context, vaults []ident.CID) (groups map[string][]ident.CID, err error) {
	var listed []ident.CID
	others := slices.DeleteFunc(slices.Clone(vaults), func(v ident.CID) bool {
		is := n.volume.Listed(v)
		if is {
			listed = append(listed, v)
		}
		return is
	})
	err = n.volume.Use(ctx, func(p *volume.Stores) (err error) {
		groups, err = p.Book.BySource(others)
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, v := range listed {
		groups[v.String()] = []ident.CID{v}
	}
	return groups, nil
}

// NetworkOf returns which network has brought a vault. While the volume is away each is one of its own.
func (n *Scheduler) NetworkOf(vault ident.CID) string {
	groups, _ := n.Group(context.Background(), []ident.CID{vault})
	for from := range groups {
		return from
	}
	return vault.String()
}
