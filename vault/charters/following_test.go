package charters

import (
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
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
