//go:build slow

package backuprun

import (
	"strings"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/race"
	"holdfast/vault/check"
	"holdfast/vault/holders"
	"holdfast/vault/local"
)

func TestShortfallTakesNoDoubtedHoldersWord(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newMachineCoded(t, 4, erasure.Code{K: 2, N: 4}, func(local.Kit) error { return nil })
	s := m.begin(t)
	made, err := Run(t.Context(), s, Backup{Stream: strings.NewReader("orders"), Name: "orders"})
	if err != nil {
		t.Fatal(err)
	}
	liar, members := putForsworn(t, m, s).node.Node, s.Replica.Charter().Members
	failed := holders.NodeWeight{Node: members[0].Node, Lost: true, Failed: true}
	for name, row := range map[string]struct {
		second holders.NodeWeight
		thin   bool
	}{
		"lists what it cannot show": {holders.NodeWeight{Node: liar, Lacks: true}, true},
		"has failed too":            {holders.NodeWeight{Node: members[2].Node, Lost: true, Failed: true}, true},
		"is in good standing":       {holders.NodeWeight{Node: liar}, false},
	} {
		f, err := check.ShortfallBy(t.Context(), s, holders.Weights{Nodes: []holders.NodeWeight{failed, row.second}})
		if err != nil {
			t.Fatal(err)
		}
		if thin, lost, err := f.Of(t.Context(), made.Final.Link); thin != row.thin || lost || err != nil {
			t.Errorf("a second holder %s: thin %v, lost %v, %v", name, thin, lost, err)
		}
	}
}
