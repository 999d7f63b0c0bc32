//go:build slow

package upkeep

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/nodetest"
	"holdfast/p2p"
)

// A holder drops a shard that a quorum places elsewhere. A member that alone counts it there must not bring it back.
func TestAStewardFollowsTheQuorumToAShardThatItMisses(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		dissenters int // among the other members
		alter      func(theirs *p2p.Node)
		follows    bool
	}{
		"a quorum names it":      {0, func(*p2p.Node) {}, true},
		"it is full":             {0, func(n *p2p.Node) { n.Space = 0 }, true},
		"one vote is lacking":    {1, func(*p2p.Node) {}, false},
		"that holder is leaving": {0, func(n *p2p.Node) { n.State = p2p.Draining }, false},
	} {
		b, w, who := newSteward(t)
		w.Rules.turn = 0
		segment, theirs, own := b.Commit(1)[0], who.others[0].Certificate.Node, who.others[1].Certificate.Node
		m, err := b.Stores().Member.Custody(b.Vault.ID())
		must(t, err)
		shard := nodetest.ShardOf(t, m, segment, own)
		must(t, b.Stores().Board.Lost(b.Vault.ID(), own, shard))
		who.places = map[ident.PublicKey]ledger.PlacedShard{}
		for _, n := range who.others[c.dissenters:] {
			who.places[n.Certificate.Node] = ledger.PlacedShard{Node: theirs, Time: 1}
		}
		c.alter(&who.others[0])
		jobs, err := w.plan(t.Context())
		must(t, err)
		want := own
		if c.follows {
			want = theirs
		}
		if len(jobs) != 1 || jobs[0].To[0].Node != want || (len(jobs[0].Back) == 0) != c.follows {
			t.Errorf("%s: %+v", name, jobs)
		}
		found, _ := m.Find(segment)
		for i, n := range who.others {
			mayTake := slices.Contains(b.Takeover.Allowed(b.Stores(), b.Vault.ID())(found, n.Certificate.Operator, time.Time{}), shard.Index)
			if isTaker := n.Certificate.Node == own || n.Certificate.Node == want; mayTake != isTaker {
				t.Errorf("%s: the ledger counts a receipt of member %d: %v", name, i+1, mayTake)
			}
		}
	}
}
