package object

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/node/repair"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/shardrpc/shardrpctest"
	"holdfast/store"
)

// building is a bed behind a line, whose nodes reach each other at once and build with the nodes' own code.
type building struct {
	*bed
	line   *smallLine
	offers map[ident.PublicKey]Offer
	asked  atomic.Int64
	step   func(ctx context.Context, verb string, node ident.PublicKey) error // before and after each request
}

func newBuilding(t *testing.T, code erasure.Code, spares int, rate int64) *building {
	b := &building{bed: newBed(t, code, spares), line: newSmallLine(rate), offers: map[ident.PublicKey]Offer{}}
	b.step = func(context.Context, string, ident.PublicKey) error { return nil }
	for i := range b.net.Nodes {
		b.offers[b.key(i)] = Builds
	}
	return b
}

func (b *building) stepped(ctx context.Context, verb string, node ident.PublicKey, request func() error) error {
	if err := b.step(ctx, verb, node); err != nil {
		return err
	}
	return errors.Join(request(), b.step(ctx, verb+" done", node))
}

func (b *building) build(ctx context.Context, node ident.PublicKey, order shardrpc.Build) error {
	b.asked.Add(1)
	return b.stepped(ctx, "build", node, func() error {
		return repair.NewBuilder().Build(ctx, order, b.net.Holder, func(row []byte) error {
			return b.stepped(ctx, "keep", node, func() error {
				return b.net.Holder(node).Put(ctx, order.Nonce, order.Index, order.Descriptor, row)
			})
		})
	})
}

type steppedHolder struct {
	shardrpc.Holder
	b    *building
	node ident.PublicKey
}

func (h steppedHolder) Put(ctx context.Context, nonce shardrpc.Nonce, index int, descriptor, row []byte) error {
	return h.b.stepped(ctx, "put", h.node, func() error { return h.Holder.Put(ctx, nonce, index, descriptor, row) })
}

func (b *building) once(c *WriterConfig) {
	b.over(b.line)(c)
	plain := c.Holder
	c.Holder = func(node ident.PublicKey) shardrpc.Holder { return steppedHolder{plain(node), b, node} }
	c.Builders = &Builders{Offers: func() map[ident.PublicKey]Offer { return b.offers }, Build: b.build}
}

// backUp stores so many bytes, and checks that each shard with a receipt is on its shelf.
func (b *building) backUp(size int) Commit {
	w := b.writer(b.once)
	b.store(w, noise(size, 1))
	c := b.finish(w)
	for _, s := range c.Segments {
		for row, holder := range s.Nodes {
			i := slices.IndexFunc(b.net.Nodes, func(n *shardrpctest.Node) bool { return n.Key.Public() == holder })
			if i < 0 {
				continue
			}
			if _, err := b.node(i).Shelf.Stat(b.t.Context(), store.Key{Vault: b.net.Vault, Segment: s.CID, Index: row}); err != nil {
				b.t.Errorf("row %d at node %d: %v", row, i, err)
			}
		}
	}
	return c
}

// rowsSent returns how many rows of the commit's first segment the bytes on the line amount to.
func (b *building) rowsSent(c Commit) int64 {
	d, err := erasure.ParseDescriptor(c.Segments[0].Descriptor)
	if err != nil {
		b.t.Fatal(err)
	}
	return b.line.sent.Load() / d.RowSize()
}

const slowUplink = 250_000

func TestWhenAWriterSendsOnce(t *testing.T) {
	all := []Offer{Builds, Builds, Builds, Builds, Builds}
	for name, c := range map[string]struct {
		rate        int64
		size        int
		offers      []Offer
		sent, built int64
	}{
		"a slow line":            {slowUplink, leastOnce, all, 2, 3},
		"a fast line":            {100 << 20, leastOnce, all, 5, 0},
		"a small segment":        {slowUplink / 10, leastOnce / 2, all, 5, 0},
		"old nodes":              {slowUplink, leastOnce, nil, 5, 0},
		"too few have opted in":  {slowUplink, leastOnce, []Offer{0, Builds, Builds}, 5, 0},
		"one has not opted in":   {slowUplink, leastOnce, []Offer{0, Builds, Builds, Builds, Builds}, 3, 2},
		"non-members as sources": {slowUplink, leastOnce, []Offer{Builds, Builds, Builds, Serves, Serves}, 2, 3},
		"no member has opted in": {slowUplink, leastOnce, []Offer{Serves, Serves, Serves}, 5, 0},
	} {
		bubble(t, func(t *testing.T) {
			b := newBuilding(t, erasure.Code{K: 2, N: 5}, 0, c.rate)
			clear(b.offers)
			for i, o := range c.offers {
				b.offers[b.key(i)] = o
			}
			got := b.backUp(c.size)
			if sent := b.rowsSent(got); got.Incomplete != 0 || sent != c.sent || b.asked.Load() != c.built {
				t.Errorf("%s: %d rows sent, %d built, %d missing", name, sent, b.asked.Load(), got.Incomplete)
			}
			for i, n := range b.net.Nodes {
				if b.offers[b.key(i)] == 0 && n.Gets() > 0 {
					t.Errorf("%s: node %d was a source without opting in", name, i)
				}
			}
		})
	}
}

// Time passes only on the line and in builds here, so the result does not depend on the machine.
func TestUplinkStaysFullWhileRowsAreBuilt(t *testing.T) {
	effort.Slow(t)
	bubble(t, func(t *testing.T) {
		const size, building = 70 << 20, 2 * time.Second
		b := newBuilding(t, erasure.Code{K: 2, N: 4}, 0, 2_500_000)
		b.step = func(_ context.Context, verb string, _ ident.PublicKey) error {
			if verb == "build" {
				time.Sleep(building)
			}
			return nil
		}
		begun := time.Now()
		c := b.backUp(size)
		sent := b.line.sent.Load()
		// Padding depends on where chunks are cut. One more row of a full segment would add 23 %.
		if idle := time.Since(begun) - time.Second*time.Duration(sent)/2_500_000; c.Incomplete != 0 || sent > size*115/100 || idle > building*3/2 {
			t.Errorf("%d bytes sent for %d, the line was idle for %v, %d shards are missing", sent, size, idle, c.Incomplete)
		}
	})
}

// Nodes 0 and 1 are the sources, 2 and 3 build, and 4 is a spare.
func TestSendingOnceSurvivesANodeAtEveryStep(t *testing.T) {
	effort.Slow(t)
	for _, fault := range []shardrpctest.Fault{shardrpctest.Dead, shardrpctest.Silent, shardrpctest.WrongBytes} {
		for _, victim := range []int{0, 3} {
			for _, at := range []string{"put", "put done", "build", "keep", "keep done", "build done"} {
				t.Run(fmt.Sprint(fault, " ", victim, " at ", at), func(t *testing.T) {
					bubble(t, func(t *testing.T) {
						b := newBuilding(t, erasure.Code{K: 2, N: 4}, 1, slowUplink)
						var struck atomic.Bool
						b.step = func(_ context.Context, verb string, _ ident.PublicKey) error {
							if verb == at && !struck.Swap(true) {
								b.node(victim).Break(fault)
							}
							return nil
						}
						c := b.backUp(leastOnce)
						if !struck.Load() || c.Incomplete > 1 || fault == shardrpctest.WrongBytes && c.Incomplete > 0 {
							t.Errorf("struck: %v; %d shards are missing", struck.Load(), c.Incomplete)
						}
					})
				})
			}
		}
	}
}

func TestSendingOnceSurvivesTheWriterAtEveryStep(t *testing.T) {
	for _, at := range []string{"put", "put done", "build", "keep", "keep done", "build done"} {
		bubble(t, func(t *testing.T) {
			b := newBuilding(t, erasure.Code{K: 2, N: 4}, 0, slowUplink)
			ctx, die := context.WithCancel(t.Context())
			defer die()
			b.step = func(_ context.Context, verb string, _ ident.PublicKey) error {
				if verb == at {
					die()
				}
				return nil
			}
			w := b.writerIn(ctx, b.once)
			b.store(w, noise(leastOnce, 1))
			if _, err := w.Flush(t.Context()); err == nil {
				t.Errorf("at %s: a writer that died has placed its segments", at)
			}
			w.Abort()
			if c := b.backUp(leastOnce); c.Incomplete != 0 {
				t.Errorf("at %s: the next run misses %d shards", at, c.Incomplete)
			}
		})
	}
}

// A node that is slow to build, or to take its row as a source, costs little more than sending everything. On a very
// slow line the rows that are then sent together do not count as stalled.
func TestWriterSendsRowsThatAreNotBuiltInTime(t *testing.T) {
	for _, slow := range []string{"build", "put"} {
		bubble(t, func(t *testing.T) {
			const rate = 40_000
			b := newBuilding(t, erasure.Code{K: 2, N: 8}, 0, rate)
			b.step = func(ctx context.Context, verb string, node ident.PublicKey) error {
				if verb == slow && (verb == "build" || node == b.key(0)) {
					<-ctx.Done()
					return context.Cause(ctx)
				}
				return nil
			}
			begun := time.Now()
			c := b.backUp(leastOnce)
			lost := map[string]int{"put": len(c.Segments)}[slow]
			if took, all := time.Since(begun), 4*leastOnce*time.Second/rate; c.Incomplete != lost || took > 3*all {
				t.Errorf("slow to %s: %d shards are missing after %v; sending all takes %v", slow, c.Incomplete, took, all)
			}
		})
	}
}

func TestABuilderThatKeptNothingHoldsNothing(t *testing.T) {
	bubble(t, func(t *testing.T) {
		b := newBuilding(t, erasure.Code{K: 2, N: 4}, 0, slowUplink)
		b.node(3).Break(shardrpctest.Forgetful)
		if c := b.backUp(leastOnce); b.asked.Load() != 2 || !c.Segments[0].Nodes[3].IsZero() || len(c.Receipts) != 3 {
			t.Errorf("%d builds, %d receipts, holders %v", b.asked.Load(), len(c.Receipts), c.Segments[0].Nodes)
		}
	})
}
