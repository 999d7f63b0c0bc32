package node

import (
	"errors"
	"path/filepath"
	"testing"

	"holdfast/ledger/ledgertest"
	"holdfast/node/evict"
	"holdfast/node/identity"
	"holdfast/node/nodetest"
	"holdfast/store/seats"
)

func TestASeatOfAStoreEvictsNothing(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "seat")
	c := nodetest.InitConfig(dir)
	c.Config.Zone = seats.Zone{Machine: "0123abcd", Disk: 1}.String()
	c.Operator, c.OperatorName = ledgertest.Key("seat"), "seat"
	_, err := identity.Init(c)
	must(t, err)
	start(t, dir, ledgertest.Start)
	nodetest.Until(t, "ready", func() bool { return Ready(t.Context(), dir) == nil })
	for _, action := range []evict.Action{evict.List, evict.Show, evict.GiveNotice, evict.Confirm, evict.Cancel} {
		if _, err := Evict(t.Context(), dir, evict.Order{Action: action, Vault: nodetest.VaultA}); !errors.Is(err, evict.ErrOwnStore) {
			t.Errorf("%s: %v", action, err)
		}
	}
}
