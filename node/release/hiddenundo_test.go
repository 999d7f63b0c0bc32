//go:build slow

package release

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/store"
)

// trashedBesideAStranger has a shard released, and then a member replaced by the owner's key alone.
func trashedBesideAStranger(t *testing.T) (*nodetest.Quorum, *Follower, ledger.Release, store.Key, func()) {
	b := nodetest.NewBench(t, 4)
	_, k := certifiedShard(b, 1)
	c := b.Quorum()
	r, f := release(c, k.Segment), follower(c)
	look(c, f)
	return c, f, r, k, func() {
		v, stranger := b.Vault, ledgertest.NewMember("stranger")
		_, err := b.Stores().Member.Accept(v.Signed)
		must(t, err)
		v.Others = []ledgertest.Member{stranger}
		must(t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Succeed(v.OwnerLane(), v.Next(func(c *ledger.Charter) {
			c.Members[3], c.Admitted = stranger.Listed(), []ident.PublicKey{c.Members[3].Operator}
			slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		}), false)))
		c.Voters[stranger.Node.Public()] = &nodetest.Voter{}
		for _, m := range v.Members {
			j := c.Voters[m.Node.Public()]
			j.Charter, j.Vote, j.Until = v.Charter.CID(), m.Vote, b.Clock.Now()
		}
		b.Clock.Advance(v.Charter.Terms().Trash)
	}
}

// A stranger and a liar sign an undo and then deny it, so only its certificate brings shards back. They have
// filled the holder with releases that never end, and one that waits stands before the certificate.
func TestWaitingReleaseHidesNoUndo(t *testing.T) {
	t.Parallel()
	for _, second := range []ledger.ReleaseState{rUndone, rCertified} { // the latter was away
		c, f, r, k, invade := trashedBesideAStranger(t)
		f.most = 1
		_, other := certifiedShard(c.B, 2)
		c.ReleaseOf(ident.SumDagCBOR([]byte("another")), other.Segment)
		c.Undo(r)
		invade()
		c.Say(rUndone, second, rCertified, rCertified)
		look(c, f)
		if got := where(c.B, k); got != "shelf" {
			t.Errorf("the second honest member reports state %d: the shard is in the %s", second, got)
		}
	}
}

// The holder has not read as far as the undo when a stranger, a liar and a member that was away call
// the release permanent.
func TestFloodOutrunsNoUndo(t *testing.T) {
	t.Parallel()
	c, f, r, k, invade := trashedBesideAStranger(t)
	c.ReleaseOf(ident.SumDagCBOR([]byte("flood")), ident.SumDagCBOR([]byte("elsewhere")))
	filler, err := ledger.ParseReleased(c.Serves[1])
	must(t, err)
	for range members.ReleasedPages * members.ReleasedPage {
		c.Serve(filler)
	}
	c.Undo(r)
	invade()
	c.Say(rUndone, rCertified, rCertified, rCertified)
	for _, want := range []string{"trash", "shelf"} {
		look(c, f)
		if got := where(c.B, k); got != want {
			t.Fatalf("%s, not %s", got, want)
		}
	}
}

// One who only claims an undo delays the erasure, and does not prevent it.
func TestClaimedUndoOnlyDelays(t *testing.T) {
	t.Parallel()
	c, f, _, k, invade := trashedBesideAStranger(t)
	invade()
	c.Say(rUndone, rCertified, rCertified, rCertified)
	c.B.Clock.Advance(disputedStay)
	look(c, f)
	if got := where(c.B, k); got != "erased" {
		t.Error(got)
	}
}
