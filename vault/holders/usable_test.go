//go:build slow

package holders

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/vault/replica/replicatest"
)

// Each operator of a census is either usable or named with its reason.
func TestCensusAccountsForEveryOperator(t *testing.T) {
	now := ledgertest.Start()
	n := replicatest.RoomyNodes(ledgertest.NewVault("census", 8).Charter)
	n[1].Space = 0
	n[2].State, n[2].Space = p2p.Draining, 0
	n[3].State, n[3].Until = p2p.Away, now.Add(time.Hour)
	n[4].Certificate.Expires = ledger.Millis(now.Add(-48 * time.Hour))
	n[5].Reads = ledger.CharterV1
	want := []Obstacle{"", NoSpace, Draining, Away, Expired, TooOld, Unreachable, NotFound}
	var all []ident.PublicKey
	for _, one := range n {
		all = append(all, one.Certificate.Operator)
	}
	full := n[0] // a second node does not spoil its operator
	full.Space = 0
	for _, c := range []struct {
		listed []ident.PublicKey
		named  int
	}{{all, 7}, {nil, 6}, {all[:2], 1}} {
		usable, others := Census{Listed: c.listed, Up: append(slices.Clone(n[:6]), full), Down: []p2p.Node{n[0], n[6]}}.Sort(ledger.CharterV2, now)
		if len(usable) != 1 || len(usable[all[0]]) != 1 || len(others) != c.named {
			t.Errorf("%d listed: %d usable, left out %v", len(c.listed), len(usable), others)
		}
		for _, u := range others {
			if i := slices.Index(all, u.Operator); u.Why != want[i] || (u.Name == "") != (u.Why == NotFound) {
				t.Errorf("operator %d: %+v, want %s", i, u, want[i])
			}
		}
	}
}

// A fifth operator of a 2/4 vault gets a fifth of the new shards at full weight, and never two of a segment.
// At the weight of a holder that is being vetted it would get almost none.
func TestNewcomerTakesItsShare(t *testing.T) {
	const segments = 1000
	v := ledgertest.NewVault("newcomer", 5)
	s := New(replicatest.New(t, v))
	replicatest.Alter(s.Replica, func(ch *ledger.Charter) { ch.Code = ledger.Code{K: 2, N: 4} })
	nodes := replicatest.RoomyNodes(v.Charter)
	newcomer := nodes[4].Certificate.Node
	for _, c := range []struct{ weight, least, most int64 }{{ledger.FullWeight, 750, 850}, {50, 50, 150}} {
		s.Weights = Weights{Nodes: []NodeWeight{{Node: newcomer, Weight: c.weight}}}
		p, got := s.NewPlacer([16]byte{7}, nodes), int64(0)
		for segment := range segments {
			placed, err := p.Place(segment)
			if slices.SortFunc(placed, ident.PublicKey.Compare); err != nil || shardsIn(slices.Compact(placed)) != 4 {
				t.Fatalf("segment %d is not with four operators: %v", segment, err)
			}
			if slices.Contains(placed, newcomer) {
				got++
			}
		}
		if got < c.least || got > c.most {
			t.Errorf("weight %d: %d shards of %d segments", c.weight, got, segments)
		}
	}
}

// secondRound is a host at which some nodes answer once it insists.
type secondRound struct {
	slow  []p2p.Node
	asked []ident.PublicKey
}

func (s *secondRound) Insist(_ context.Context, nodes []ident.PublicKey) bool {
	s.asked = nodes
	return len(s.slow) > 0
}

func (s *secondRound) Greeted() []p2p.Node { return s.slow }

func TestOnlySilentListedOperatorsGetASecondRound(t *testing.T) {
	n := replicatest.RoomyNodes(ledgertest.NewVault("census", 4).Charter)
	up, slow, dead, unlisted := n[0], n[1], n[2], n[3]
	sibling := up
	sibling.Certificate.Node = ident.PublicKey{1}
	host := &secondRound{slow: []p2p.Node{slow}}
	c := Census{
		Listed: []ident.PublicKey{up.Certificate.Operator, slow.Certificate.Operator, dead.Certificate.Operator},
		Up:     []p2p.Node{up}, Down: []p2p.Node{sibling, slow, dead, unlisted},
	}.AskAgain(t.Context(), host)
	if !slices.Equal(host.asked, []ident.PublicKey{slow.Certificate.Node, dead.Certificate.Node}) {
		t.Errorf("asked again: %v", host.asked)
	}
	usable, others := c.Sort(ledger.CharterV2, ledgertest.Start())
	if len(usable) != 2 || len(others) != 1 {
		t.Fatalf("%d usable, left out %v", len(usable), others)
	}
	if others[0].Operator != dead.Certificate.Operator {
		t.Errorf("left out %v", others)
	}
}
