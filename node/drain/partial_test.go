//go:build slow

package drain

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/node/release"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/notice/partial"
	"holdfast/store"
)

// fullNode holds row 0 of some segments. The three other members hold the rest, and one has a second, empty node.
type fullNode struct {
	*nodetest.Bench
	giver  *Giver
	intent policy.Intent
	nodes  []p2p.Node // this one first, the empty one last
	keys   []store.Key
	at     map[ident.CID]ident.PublicKey // who holds row 0
	size   int64                         // of a shard
	quota  int64                         // of the empty node, for this vault
}

func newFullNode(t *testing.T) *fullNode {
	f := &fullNode{Bench: nodetest.NewBench(t, 4), at: map[ident.CID]ident.PublicKey{}, quota: 1 << 30}
	add := func(name string, node, operator ident.PublicKey) {
		c := ledger.NodeCertificate{Name: name, Node: node, Operator: operator, Zone: name, Issued: 1, Expires: ledger.Millis(f.Clock.Now().AddDate(9, 0, 0))}
		f.nodes = append(f.nodes, p2p.Node{Certificate: c, Space: 1 << 30, KnowsPartial: true})
	}
	for _, m := range f.Vault.Charter.Members {
		add(m.Name, m.Node, m.Operator)
	}
	own := slices.IndexFunc(f.nodes, func(n p2p.Node) bool { return n.Certificate.Node == f.Me.Node.Public() })
	f.nodes[0], f.nodes[own] = f.nodes[own], f.nodes[0]
	add("spare", ledgertest.Key("spare").Public(), f.Me.Operator.Public())
	session := f.Session()
	for i := range uint64(20) {
		g := nodetest.Segment(t, 100_000, i)
		f.keys, f.at[g.CID], f.size = append(f.keys, f.MustPut(session, g, 0)), f.Me.Node.Public(), int64(len(g.Rows[0]))
	}
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, "run"), 0o700))
	f.giver = NewGiver(GiverConfig{
		Dir: dir, Volume: f.Volume, Charters: &members.Charters{Volume: f.Volume, Witnesses: &nodetest.FakeWitnesses{Vault: f.Vault}, Log: f.Log},
		Members: func(node ident.PublicKey) release.Placer { return fullNodesMember{f, node} },
		Intent:  func() policy.Intent { return f.intent }, Self: func() p2p.Node { return f.nodes[0] },
		Search: func(context.Context, map[ident.PublicKey][]ident.PublicKey) ([]p2p.Node, error) {
			return f.nodes[1:], nil
		},
		Known: func() []p2p.Node { return nil }, Drains: func(ident.CID) partial.Drains { return nil },
		Room:       f.room,
		Tell:       func(context.Context) error { return nil },
		KeepsLog:   func(context.Context, ledger.Chain, store.Key, []ledger.Placed, int) bool { return false },
		MovedAfter: 24 * time.Hour, Grace: 24 * time.Hour, Now: f.Clock.Now, Log: f.Log,
	})
	return f
}

// room is what the empty node's quota leaves. The other nodes do not answer.
func (f *fullNode) room(_ context.Context, _ ledger.Chain, node ident.PublicKey) (int64, error) {
	if node != f.nodes[4].Certificate.Node {
		return 0, members.ErrSilent
	}
	left := f.quota
	for _, holder := range f.at {
		if holder == node {
			left -= f.size
		}
	}
	return left, nil
}

type fullNodesMember struct {
	*fullNode
	node ident.PublicKey
}

func (m fullNodesMember) Placed(_ context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error) {
	for _, one := range m.Vault.Members {
		if one.Node.Public() != m.node {
			continue
		}
		p := ledger.Placed{Vault: vault, Charter: m.Vault.Charter.CID(), Nonce: nonce, Operator: one.Operator.Public(), Clock: ledger.Millis(m.Clock.Now())}
		for _, s := range shards {
			holder := m.nodes[s.Index].Certificate.Node
			if s.Index == 0 {
				holder = m.at[s.Segment]
			}
			p.Shards = append(p.Shards, ledger.PlacedShard{Segment: s.Segment, Index: s.Index, Node: holder, Time: p.Clock})
		}
		return ledger.SignPlaced(one.Vote, p)
	}
	return ident.Signed{}, errors.New("no such member")
}

func (fullNodesMember) Placements(context.Context, ident.CID, []ident.CID) ([]ledgerrpc.Placement, error) {
	return nil, nil
}

// drain runs a drain to its end, with restarts. Moves says which offered shards the stewards move.
func (f *fullNode) drain(t *testing.T, size int64, random *rand.Rand, moves func(store.Key) bool) PartialStatus {
	f.intent.DownTo = policy.DownTo{Since: f.Clock.Now(), Size: size}
	self := f.Me.Node.Public()
	for step := range 500 {
		if step < 10 && random.IntN(4) == 0 {
			f.giver = NewGiver(f.giver.GiverConfig)
		}
		must(t, f.giver.runOnce(t.Context()))
		if s := f.giver.Status(); s.Done {
			if f.giver.Announced() != (partial.Drain{Active: true}) {
				t.Errorf("at the end the node announces %+v", f.giver.Announced())
			}
			return *s
		}
		offers := partial.Drains{self: f.giver.Announced()}
		for _, k := range f.keys {
			if f.at[k.Segment] == self && offers.Offers(self, k.Segment) && moves(k) && random.IntN(3) == 0 {
				f.at[k.Segment] = f.nodes[4].Certificate.Node
				if !f.Stores().Book.WasOffered(k) {
					t.Errorf("shard %v is offered without its mark", k)
				}
			}
		}
		f.Clock.Advance(time.Minute)
	}
	t.Fatal("the drain does not end")
	return PartialStatus{}
}

// With many small backups the databases take more than the shards, and the advised size includes them.
func TestPartialDrainCountsWhatStatusCounts(t *testing.T) {
	t.Parallel()
	f := newFullNode(t)
	must(t, os.Truncate(filepath.Join(f.Volume.Status(t.Context())[0].Path, "index.db"), 4<<20))
	used := f.Volume.Status(t.Context())[0].Used
	said, err := f.giver.Forecast(t.Context(), used-f.size)
	must(t, err)
	if said.Used != used || said.Needed != f.size {
		t.Errorf("the volume uses %d bytes, and the forecast is %+v", used, said)
	}
}

func TestPartialDrainMovesWhatItForetells(t *testing.T) {
	t.Parallel()
	f, random := newFullNode(t), rand.New(rand.NewPCG(seeded.Seed(t), 1))
	for _, keep := range []int64{15, 8} {
		said, err := f.giver.Forecast(t.Context(), keep*f.size)
		must(t, err)
		if said.Going+said.Movable != said.Needed || !slices.Equal(said.Takers, []string{"spare"}) || len(said.Obstacles) > 0 {
			t.Fatalf("the forecast is %+v", said)
		}
		s := f.drain(t, keep*f.size, random, func(store.Key) bool { return true })
		if s.Moved < said.Needed || s.Moved >= said.Needed+f.size || s.Stalled || s.FreedBy.Before(said.FreedFrom) {
			t.Errorf("the drain ends with %+v, after %+v", s, said)
		}
	}
	if f.Clock.Advance(365 * 24 * time.Hour); f.giver.Announced().Active {
		t.Error("the node still takes no offered shards after its space is back")
	}
}

func TestPartialDrainPassesOverShardsThatDoNotMove(t *testing.T) {
	t.Parallel()
	f, random := newFullNode(t), rand.New(rand.NewPCG(seeded.Seed(t), 2))
	if s := f.drain(t, 15*f.size, random, func(store.Key) bool { return false }); s.Moved != 0 || !s.Stalled {
		t.Errorf("without any move, the drain ends with %+v", s)
	}
	if s := f.drain(t, 0, random, func(k store.Key) bool { return slices.Index(f.keys, k) < 12 }); s.Moved != 12*f.size || !s.Stalled {
		t.Errorf("with 12 moves, the drain ends with %+v", s)
	}
}

func TestForecastNamesWhatKeepsTheSpace(t *testing.T) {
	t.Parallel()
	f := newFullNode(t)
	want := func(kind ObstacleKind, movable int64, outdated int) {
		t.Helper()
		said, err := f.giver.Forecast(t.Context(), 0)
		must(t, err)
		if len(said.Obstacles) != 1 || said.Obstacles[0].Kind != kind || said.Movable != movable || len(said.Outdated) != outdated {
			t.Errorf("want %s, and the forecast is %+v", kind, said)
		}
	}
	f.nodes[4].Space = 3 * f.size
	want(NoTaker, 3*f.size, 0)
	f.nodes[1].KnowsPartial = false
	want(NoTaker, 3*f.size, 1)
	f.nodes[4].Certificate.Zone = f.nodes[2].Certificate.Zone
	want(NoTaker, 0, 1)
	f.nodes[2].KnowsPartial = false
	want(OutdatedMembers, 0, 2)
}

func TestCancelledDrainOutlivesARestart(t *testing.T) {
	t.Parallel()
	f := newFullNode(t)
	since := f.Clock.Now()
	f.intent.Draining = since
	must(t, f.giver.runOnce(t.Context()))
	f.Clock.Advance(time.Hour)
	f.intent, f.giver = policy.Intent{}, NewGiver(f.giver.GiverConfig)
	must(t, f.giver.runOnce(t.Context()))
	past := NewGiver(f.giver.GiverConfig).PastDrains()
	if len(past) != 1 || !past[0].Since.Equal(since) || !past[0].Until.Equal(since.Add(time.Hour)) {
		t.Errorf("the past drains are %v", past)
	}
}

func TestPartialDrainDoesNotWaitForATakerWhoseQuotaIsUsedUp(t *testing.T) {
	t.Parallel()
	f, random := newFullNode(t), rand.New(rand.NewPCG(seeded.Seed(t), 3))
	f.quota = 3 * f.size
	said, err := f.giver.Forecast(t.Context(), 0)
	if must(t, err); said.Movable != f.quota {
		t.Errorf("the forecast is %+v", said)
	}
	// The stewards move the first three shards, and the taker refuses the rest.
	self := f.Me.Node.Public()
	slices.SortFunc(f.keys, func(a, b store.Key) int {
		return cmp.Compare(partial.Position(a.Segment, self), partial.Position(b.Segment, self))
	})
	if s := f.drain(t, 0, random, func(k store.Key) bool { return slices.Contains(f.keys[:3], k) }); s.Moved != f.quota || s.Stalled {
		t.Errorf("the drain ends with %+v", s)
	}
}

func TestCancelledDrainDoesNotLastIntoTheFuture(t *testing.T) {
	t.Parallel()
	const year = 365 * 24 * time.Hour
	f := newFullNode(t)
	since := f.Clock.Now()
	f.intent.Draining = since
	must(t, f.giver.runOnce(t.Context()))
	f.intent = policy.Intent{}
	for _, offset := range []time.Duration{year, time.Hour, -year, 2 * time.Hour} {
		f.giver.Now = func() time.Time { return since.Add(offset) }
		must(t, f.giver.runOnce(t.Context()))
	}
	if past := NewGiver(f.giver.GiverConfig).PastDrains(); len(past) != 1 || !past[0].Until.Equal(since.Add(time.Hour)) {
		t.Errorf("the past drains are %v", past)
	}
}
