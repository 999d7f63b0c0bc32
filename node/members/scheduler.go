package members

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/volume"
)

// This file holds the rule that slow nodes of one vault hold up no other vault's work.
//
// SPEC: vaults that one network has brought are gone through one after another, and networks
// side by side. A network that takes long is not waited for, and gets no second run beside
// the first. A vault that no stranger has brought is a network of its own.
//
// SPEC: 32 subnets are worked on at once, each for half an hour if others wait

const (
	networksAtOnce  = 32
	networkPatience = 30 * time.Second // after which the others' next run may begin
	networkTurn     = 30 * time.Minute // after which its work is ended if others wait for a slot
)

// Scheduler is one kind of work on the vaults of this node. Who runs it waits for its end.
type Scheduler struct {
	volume *volume.Volume
	log    *slog.Logger
	After  func(time.Duration) <-chan time.Time // the timer; time.After by default

	slots   chan struct{}
	waiting atomic.Int64 // networks, for a slot
	all     sync.WaitGroup
	mu      sync.Mutex
	busy    map[string]bool
	cut     sync.Map // networks whose last turn was ended
}

// NewScheduler returns one that groups vaults by the sources in the volume's book.
func NewScheduler(v *volume.Volume, log *slog.Logger) *Scheduler {
	return &Scheduler{volume: v, log: log, After: time.After, slots: make(chan struct{}, networksAtOnce), busy: map[string]bool{}}
}

// Each has f work on the vaults of each network, and returns when all are done, or only slow
// ones are left, with the errors of those that are done. These go on until f returns, ctx
// ends, or their turn does.
func (n *Scheduler) Each(ctx context.Context, vaults []ident.CID, f func(ctx context.Context, vaults []ident.CID) error) error {
	groups, err := n.Group(ctx, vaults)
	if err != nil {
		return err
	}
	done, running := make(chan error, len(groups)), 0
	for from, some := range groups {
		if !n.begin(from) {
			continue
		}
		running++
		n.all.Go(func() {
			err := n.work(ctx, from, some, f)
			n.end(from)
			done <- err
		})
	}
	late := n.After(networkPatience)
	var errs []error
	for ; running > 0; running-- {
		select {
		case err := <-done:
			errs = append(errs, err)
		case <-late:
			n.log.Debug("the nodes of some vaults are slow; other vaults are processed without waiting for them", "networks", running)
			return errors.Join(errs...)
		}
	}
	return errors.Join(errs...)
}

func (n *Scheduler) work(ctx context.Context, from string, vaults []ident.CID, f func(ctx context.Context, vaults []ident.CID) error) error {
	if err := n.takeSlot(ctx); err != nil {
		return err
	}
	defer func() { <-n.slots }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	n.all.Go(func() { n.endTurn(ctx, cancel) })
	if _, was := n.cut.LoadAndDelete(from); was { // in the same order it would never get further
		rand.Shuffle(len(vaults), func(i, j int) { vaults[i], vaults[j] = vaults[j], vaults[i] })
	}
	err := f(ctx, vaults)
	if ctx.Err() != nil {
		n.cut.Store(from, true)
	}
	return err
}

func (n *Scheduler) takeSlot(ctx context.Context) error {
	n.waiting.Add(1)
	defer n.waiting.Add(-1)
	select {
	case n.slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// endTurn ends work that has had its turn while others wait. Invented vaults can keep it going for years.
func (n *Scheduler) endTurn(ctx context.Context, end context.CancelFunc) {
	turns := time.NewTicker(networkTurn)
	defer turns.Stop()
	for {
		select {
		case <-turns.C:
			if n.waiting.Load() > 0 && len(n.slots) == networksAtOnce {
				end()
			}
		case <-ctx.Done():
			return
		}
	}
}

// Within runs what calls each, and then waits for all that it has begun.
func (n *Scheduler) Within(run func(ctx context.Context) error) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		defer n.all.Wait()
		return run(ctx)
	}
}

func (n *Scheduler) begin(from string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.busy[from] {
		return false
	}
	n.busy[from] = true
	return true
}

func (n *Scheduler) end(from string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.busy, from)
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
