//go:build slow

package nodecmd

import (
	"testing"

	"holdfast/node"
)

// "Nothing to do" is said only when others have tried to dial the node.
func TestNextForANode(t *testing.T) {
	for want, s := range map[string]node.Status{
		"whether others can dial it is not known yet":          {Peers: 3},
		"it sees no other node; holdfast node doctor says why": {},
		"nothing to do": {Peers: 3, Reach: node.ReachStatus{Asked: 1, Reached: 1}},
		"2 segments of its vaults cannot be rebuilt from the nodes that are up: " +
			"if nodes are away, their operators must bring them back; if none is, tell the vault's owner that data is lost": {
			Peers: 3, Reach: node.ReachStatus{Asked: 1}, Vaults: []node.VaultStatus{{}, {Custody: &node.CustodyStatus{Lost: 2}}},
		},
		"see the alerts above": {Peers: 3, Alerts: []node.Alert{{Severity: node.Warning}}},
	} {
		if got := next(s); got.String() != want {
			t.Errorf("%+v: %q, want %q", s, got, want)
		}
	}
}
