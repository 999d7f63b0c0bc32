//go:build slow

package offline

import (
	"path/filepath"
	"strconv"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/recovery/disks"
)

// One of the disks is a former member's, with a chain that it has forged after the second charter.
func TestForgedChainOnADiskMakesNoEntryVoid(t *testing.T) {
	w := newWreck(t)
	var v *ledgertest.Following
	for node, admitted := range map[int][]string{1: {"toys", "puppet"}, 2: {"toys", "shoes", "deli"}} {
		v = ledgertest.NewFollowingVault("street", 4)
		owner := v.OwnerLane()
		for i, name := range admitted {
			link, err := v.Take(owner, ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{ledgertest.NewMember(name).Server()}}).Encode()
			w.must(err)
			w.put(filepath.Join(w.volume(node), "ledger", v.ID().Hex(), "charter", strconv.Itoa(i+2)+".link"), link)
		}
	}
	first := ledgertest.NewFollowingVault("street", 4).Signed
	proved := func(nodes ...int) int {
		cfg := disks.Config{Warn: t.Logf}
		for _, node := range nodes {
			cfg.From = append(cfg.From, w.volume(node))
		}
		set, err := disks.Find(t.Context(), cfg)
		w.must(err)
		return readCharters(set, v.ID(), first).chain.Len()
	}
	if alone, both := proved(2), proved(1, 2); alone != 4 || both != 2 {
		t.Errorf("%d charters count with the honest disk, and %d with both", alone, both)
	}
}
