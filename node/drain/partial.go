package drain

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/policy"
	"holdfast/node/release"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/notice/partial"
	"holdfast/store"
)

// Giver leads a partial drain. It offers the node's shards in the order of their positions, one range at a time,
// until enough have moved. The vaults' stewards move them, and release.MovedSweeper frees their space.
type Giver struct {
	GiverConfig
	loop *bg.Loop

	// Only the loop uses these.
	again time.Time // no look before
	told  partial.Drain
	open  *window // nil between two ranges

	mu      sync.Mutex
	saved   giverFile
	offered partial.Drain
	moved   int64 // bytes of the open range
}

// GiverConfig holds the dependencies of a Giver.
type GiverConfig struct {
	Dir      string
	Volume   *volume.Volume
	Charters *members.Charters
	Members  func(node ident.PublicKey) release.Placer
	Intent   func() policy.Intent
	Changes  *bg.Changes // of the intent and the clock; with nil the loop never rests

	Self   func() p2p.Node
	Search func(ctx context.Context, operators map[ident.PublicKey][]ident.PublicKey) ([]p2p.Node, error)
	Known  func() []p2p.Node
	Room   func(ctx context.Context, chain ledger.Chain, node ident.PublicKey) (int64, error) // that a node leaves to a vault
	Drains func(vault ident.CID) partial.Drains
	Tell   func(ctx context.Context) error // repeats this node's hello

	KeepsLog   func(ctx context.Context, chain ledger.Chain, k store.Key, answers []ledger.Placed, i int) bool
	MovedAfter time.Duration
	Budget     int64         // as configured
	Grace      time.Duration // of repair

	Now func() time.Time
	Log *slog.Logger
}

// PartialStatus is how far a partial drain is. Sizes are in bytes.
type PartialStatus struct {
	Since  time.Time `json:"since"`   // when the drain began
	DownTo int64     `json:"down_to"` // the size to reach
	Needed int64     `json:"needed"`  // that had to move at the start
	Moved  int64     `json:"moved"`   // that other nodes hold now, and whose space returns
	Done   bool      `json:"done"`    // no more shards move; less than needed may have moved

	Stalled bool      `json:"stalled,omitempty"` // some offered shards did not move, although they had a taker
	FreedBy time.Time `json:"freed_by,omitzero"` // once it is done: when all that space should be back
}

// NewGiver returns a Giver that is idle until Run is called.
func NewGiver(config GiverConfig) *Giver {
	g := &Giver{GiverConfig: config}
	var err error
	if g.saved, err = readGiverFile(g.Dir); err != nil {
		g.Log.Warn("the record of earlier drains is lost, so their bucket shards may stay on this node", "error", err)
	}
	hasNoOrder := func() bool { return g.Intent().DownTo.Since.IsZero() }
	g.loop = bg.NewLoop("drain in part", drainEvery, g.runOnce, bg.RestsWhile(g.Changes, hasNoOrder), bg.Log(g.Log))
	return g
}

// Run leads partial drains until ctx ends.
func (g *Giver) Run(ctx context.Context) error { return g.loop.Run(ctx) }

// Status is nil unless a partial drain is under way, or its space has yet to return.
func (g *Giver) Status() *PartialStatus {
	order := g.Intent().DownTo
	g.mu.Lock()
	defer g.mu.Unlock()
	s := g.saved.Partial
	hasEnded := s.Done && g.Now().After(s.FreedBy.Add(shownAfterEnd))
	if order.Since.IsZero() || !s.follows(order) || hasEnded {
		return nil
	}
	s.Moved += g.moved
	return &s
}

// shownAfterEnd lets the command see the end of a drain that has nothing to free.
const shownAfterEnd = time.Minute

func (s PartialStatus) follows(order policy.DownTo) bool {
	return s.Since.Equal(order.Since) && s.DownTo == order.Size
}

// Announced is what other nodes are told. Until its space is back, the node takes no shards that others offer.
func (g *Giver) Announced() partial.Drain {
	if g.Status() == nil {
		return partial.Drain{}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return partial.Read(true, g.offered.From, g.offered.To)
}

// runOnce takes one step, and tells the others if the offer has changed.
func (g *Giver) runOnce(ctx context.Context) error {
	intent := g.Intent()
	err := errors.Join(g.noteFullDrain(intent.Draining), volume.IgnorePaused(g.step(ctx, intent)))
	if now := g.Announced(); now != g.told {
		g.told = now
		err = errors.Join(err, g.Tell(ctx))
	}
	return err
}

func (g *Giver) step(ctx context.Context, intent policy.Intent) error {
	order, began := intent.DownTo, g.Now()
	if order.Since.IsZero() {
		g.open = nil
		return nil
	}
	if !g.file().Partial.follows(order) {
		if err := g.begin(ctx, order); err != nil {
			return err
		}
	}
	state, _ := intent.Announced(began)
	rests := began.Before(g.again) && g.again.Sub(began) < time.Hour // the clock may have been set back
	if g.file().Partial.Done || state != p2p.Serving || rests {
		return nil
	}
	defer func() { g.again = g.Now().Add(min(drainShare*g.Now().Sub(began), time.Minute)) }()
	return g.advance(ctx)
}

// begin takes up a new order.
func (g *Giver) begin(ctx context.Context, order policy.DownTo) error {
	kept, err := g.kept(ctx)
	if err != nil {
		return err
	}
	g.open, g.again = nil, time.Time{}
	return g.closeRange(giverFile{
		Drains:  g.file().Drains,
		Partial: PartialStatus{Since: order.Since, DownTo: order.Size, Needed: max(kept-order.Size, 0)},
	})
}

// kept is what the node uses without its trash. Logs and databases count, as they do in the size that status advises.
func (g *Giver) kept(ctx context.Context) (bytes int64, _ error) {
	if _, paused := g.usage(ctx); paused != nil {
		return 0, paused
	}
	for _, v := range g.Volume.Status(ctx) {
		bytes += v.Used - v.Trash
	}
	return bytes, nil
}

func (g *Giver) usage(ctx context.Context) (u store.Usage, err error) {
	err = g.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		u, err = p.Shelf.Usage(ctx)
		return err
	})
	return u, err
}
