//go:build slow

package drill

import (
	"errors"
	"testing"

	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/replica/replicatest"
)

// A drill of chosen sources does not fall back on the last snapshot that can be opened.
func TestChosenSourceCannotBeOpened(t *testing.T) {
	s := newShop(t)
	s.backup(t, map[string]string{"orders": "bread"})
	v, err := vault.Open(t.Context(), s.Home, "shop", local.Options{})
	must(t, err)
	_, err = v.Begin(t.Context())
	must(t, err)
	replicatest.Alter(v.Replica, func(ch *ledger.Charter) { ch.Recipient = v.Replica.Profile.Index.Recipient().String() })
	_, err = backuprun.Run(t.Context(), v, backuprun.Backup{Paths: []string{s.tree}, Program: "test"})
	v.Close()
	must(t, err)
	if _, err := s.run(t, Plan{Filter: catalog.Filter{Paths: []string{s.tree}}}, ledger.DrillData); !errors.Is(err, catalog.ErrIllSealed) {
		t.Error(err)
	}
}
