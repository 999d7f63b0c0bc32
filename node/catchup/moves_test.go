//go:build slow

package catchup

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
)

// movingPeer counts the later placements that it has shown, and shows others first if it
// has any.
type movingPeer struct {
	Peer
	shown *int
	first []ledgerrpc.Placement
}

func (p movingPeer) Moves(ctx context.Context, vault ident.CID, from ledger.MovesCursor) ([]ledgerrpc.Placement, ledger.MovesCursor, error) {
	if len(p.first) > 0 {
		if from.Next < int64(len(p.first)) {
			*p.shown++
			return p.first[from.Next : from.Next+1], ledger.MovesCursor{Store: [8]byte{1}, Next: from.Next + 1}, nil
		}
		return nil, from, nil
	}
	list, next, err := p.Peer.Moves(ctx, vault, from)
	*p.shown += len(list)
	return list, next, err
}

// move is a later receipt of a member for its own shard of every segment of a snapshot.
func (c *couple) move(s ledgertest.Step, m int) ledgerrpc.Placement { return c.MoveOf(s, m, m) }

// repeat is a move that each of the pair counts on its own: both count an earlier one.
func (c *couple) repeat(s ledgertest.Step, m int) ledgerrpc.Placement {
	c.T.Helper()
	c.tell(c.There, c.move(s, m), 3)
	c.tell(c.Away, c.move(s, m), 3)
	c.There.Clock.Advance(time.Second)
	return c.move(s, m)
}

// tell has the first members tell one of the pair that they count a placement. It takes f+1, three.
func (c *couple) tell(b *nodetest.Bench, pl ledgerrpc.Placement, tellers int) {
	c.T.Helper()
	allLost := func(custody.Segment, ident.PublicKey, time.Time) []int { return []int{0, 1, 2, 3} }
	for _, m := range b.Vault.Members[:tellers] {
		err := b.Stores().Member.AdoptPlacement(b.Vault.ID(), ledger.Placement{V: 1, Receipt: pl.Receipt, Cert: pl.Certificate}, m.Operator.Public(), allLost)
		if !errors.Is(err, member.ErrKept) {
			must(c.T, err)
		}
	}
}

// moved are the names of the later placements that a member has of a snapshot.
func (c *couple) moved(b *nodetest.Bench, s ledgertest.Step) (names []ident.CID) {
	c.T.Helper()
	effect, err := ledger.ReadEffect(b.Vault.Charter, s.Entry, s.Body)
	must(c.T, err)
	for _, seg := range effect.Segments {
		list, err := b.Stores().Member.Placements(b.Vault.ID(), []ident.CID{seg.CID})
		must(c.T, err)
		for _, l := range list {
			names = append(names, l.Receipt.CID())
		}
	}
	return names
}

// A member that was away learns where shards have moved, even when nobody would take the
// receipts any more as new, and is told nothing twice.
func TestCatchUpWithMoves(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	shown := 0
	c.peer = movingPeer{Peer: c.There.Ledgers, shown: &shown}
	step := c.Lane.Snapshot("one", 2)
	c.Adopt(c.There, c.Lane, step)
	must(t, c.puller.runOnce(t.Context()))
	healed := c.Away.Stores().Board
	for _, s := range step.Segments() {
		must(t, healed.Lost(c.There.Vault.ID(), c.There.Vault.Members[3].Node.Public(), custody.Shard{Segment: s, Index: 3}))
	}
	c.There.Clock.Advance(time.Minute)
	c.Away.Clock.Advance(9 * 24 * time.Hour)
	for _, m := range []int{1, 2, 3} {
		c.tell(c.There, c.move(step, m), 3)
		c.tell(c.Away, c.move(step, m), 2)
	}
	for range 2 {
		must(t, c.puller.runOnce(t.Context()))
		if want := c.moved(c.There, step); len(want) != 6 || !slices.Equal(c.moved(c.Away, step), want) {
			t.Errorf("%v, not %v", c.moved(c.Away, step), want)
		}
	}
	if shown != 3 {
		t.Errorf("%d placements were shown", shown)
	}
	// Who has given a receipt since has what it was found not to have.
	for s := range healed.Missing(c.There.Vault.ID()) {
		t.Errorf("%+v is still missing", s)
	}
}

// What is of a segment that is not here yet is asked for again, but not for ever; what is
// forged is passed over at once.
func TestCatchUpWithMovesOfLiars(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	step := c.Lane.Snapshot("one", 1)
	c.Adopt(c.There, c.Lane, step)
	must(t, c.puller.runOnce(t.Context()))
	early, forged, good := c.move(c.Lane.Snapshot("nobody has it", 1), 1), c.move(step, 2), c.repeat(step, 3)
	before := c.moved(c.Away, step)
	forged.Certificate = good.Certificate
	shown := 0
	c.peer = movingPeer{Peer: c.There.Ledgers, shown: &shown, first: []ledgerrpc.Placement{forged, early, good}}
	for run := 1; run < movesPatience; run++ {
		must(t, c.puller.runOnce(t.Context()))
		if got := c.moved(c.Away, step); !slices.Equal(got, before) || shown != run+1 {
			t.Fatalf("run %d: %v, %d shown", run, got, shown)
		}
	}
	must(t, c.puller.runOnce(t.Context()))
	if got := c.moved(c.Away, step); len(got) != 1 || got[0] != good.Receipt.CID() {
		t.Errorf("%v in the end", got)
	}
}

// unreadLog records the shards that a member is told to read.
type unreadLog struct {
	by     ident.PublicKey
	shards []ledger.ShardName
}

func (u *unreadLog) Unread(_ context.Context, peer ident.PublicKey, _ ident.CID, shards []ledger.ShardName) ([]ledgerrpc.Readable, error) {
	u.by, u.shards = peer, append(u.shards, shards...)
	return make([]ledgerrpc.Readable, len(shards)), nil
}

// One member has found that a holder dropped a group of a shard, and counts a new holder. Samples
// rarely show that loss to the others, so they read the shard whole.
func TestDisputedShardsAreRead(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	k := c.Lane.Commit("one", 1)
	spare := len(k.Holders) - 1
	k.Holders, k.Body.Segments[0].Placement[spare] = k.Holders[:spare], ledger.Nowhere
	k.Promise(c.Lane)
	step := c.Lane.Finish(k)
	c.Adopt(c.There, c.Lane, step)
	vault, segment := c.There.Vault.ID(), step.Segments()[0]

	must(t, c.puller.runOnce(t.Context()))
	c.tell(c.There, c.repeat(step, 1), 3)
	must(t, c.puller.runOnce(t.Context()))
	if len(c.unread.shards) != 0 {
		t.Errorf("%v are read, although both members agree", c.unread.shards)
	}

	must(t, c.There.Stores().Board.Lost(vault, c.There.Vault.Members[0].Node.Public(), custody.Shard{Segment: segment}))
	must(t, c.There.Ledgers.AddPlacement(t.Context(), vault, c.MoveOf(step, spare, 0)))
	must(t, c.puller.runOnce(t.Context()))
	if want := []ledger.ShardName{{Segment: segment}}; !slices.Equal(c.unread.shards, want) || c.unread.by != c.There.Me.Node.Public() {
		t.Errorf("%v are read for %v, want %v", c.unread.shards, c.unread.by, want)
	}
	if got := c.moved(c.Away, step); len(got) != 1 {
		t.Errorf("%d placements count, want only the undisputed one", len(got))
	}
}
