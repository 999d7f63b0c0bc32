package charters

import (
	"slices"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
)

func TestMoveKeepsTheChoiceAboutFollowing(t *testing.T) {
	following := ledgertest.NewFollowingVault("old", 5).Charter
	staying := following
	staying.Follow = ledger.Follow{}
	staying.V = 2
	small := staying
	small.Members = small.Members[:3]
	for _, row := range []struct {
		name         string
		old          ledger.Charter
		closed, want bool
	}{
		{"a vault that follows", following, true, true},
		{"one in an open network", following, false, true},
		{"one that could follow", staying, true, false},
		{"one that could not", small, true, true},
		{"one that could not, in an open network", small, false, false},
	} {
		at := Site{Network: following.Network, Closed: row.closed, Zones: ZonesOf(following.Members)}
		follow, err := FollowingOf(row.old).Decide(at)
		if follows := follow != (ledger.Follow{}); err != nil || follows != row.want {
			t.Errorf("%s: the new vault follows: %v, %v", row.name, follows, err)
		}
	}
}

func TestOldNodesAreNamedIfOnlyTheyPreventFollowing(t *testing.T) {
	ch := ledgertest.NewFollowingVault("shop", 4).Charter
	old := p2p.Node{Certificate: ledger.NodeCertificate{Name: "old"}, Reads: ledger.CharterV2}
	closed := Site{Network: ch.Network, Closed: true, Zones: ZonesOf(ch.Members), Nodes: []p2p.Node{old}}
	if got := (Following{}).HeldBackBy(closed); !slices.Equal(got, []string{"old"}) {
		t.Errorf("by default: %q", got)
	}
	if got := (Following{Consent: Refused}).HeldBackBy(closed); got != nil {
		t.Errorf("after a refusal: %q", got)
	}
	open := closed
	open.Closed = false
	if got := (Following{}).HeldBackBy(open); got != nil {
		t.Errorf("in an open network: %q", got)
	}
}
