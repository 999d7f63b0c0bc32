package member_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// A thief of the words can make any number of vaults with this owner, and choose their IDs and dates.
// An owner who has only the words left learns the vault's ID from this list.
func TestLaterVaultsHideNoVaultFromItsWords(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("true", 4)
	cfg := config(t.TempDir(), v, 1)
	s := open(t, cfg)
	must(s.Accept(v.Signed))
	s.Close()

	cfg.Now = later(time.Hour)
	s = open(t, cfg)
	for i := 0; len(s.All()) <= member.MaxOwned; i++ {
		decoy := v.Change(fmt.Sprint("decoy ", i), func(c *ledger.Charter) { c.Created-- })
		if decoy.ID().Compare(v.ID()) < 0 {
			must(s.Accept(decoy.Signed))
		}
	}
	got := s.Vaults(v.Owner.Public().ID())
	if named := slices.ContainsFunc(got, func(c ident.Signed) bool { return c.CID() == v.ID() }); !named || len(got) != member.MaxOwned {
		t.Errorf("%d vaults; the true one among them: %v", len(got), named)
	}
}

// The time of acceptance is lost with the database. The first charters' files still show the order.
func TestRebuildKeepsTheOrderOfVaults(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("true", 4)
	cfg := config(t.TempDir(), v, 1)
	s := open(t, cfg)
	must(s.Accept(v.Signed))
	files := must(filepath.Glob(filepath.Join(cfg.Dir, v.ID().Hex(), "charter", "*")))
	if err := os.Chtimes(files[0], time.Time{}, time.Now().Add(-time.Hour)); err != nil {
		t.Fatal(err)
	}
	for i := 0; len(s.All()) <= member.MaxOwned; i++ {
		if decoy := v.Change(fmt.Sprint("decoy ", i), func(c *ledger.Charter) { c.Created-- }); decoy.ID().Compare(v.ID()) < 0 {
			must(s.Accept(decoy.Signed))
		}
	}
	s.Close()
	must(member.Rebuild(cfg))
	if got := open(t, cfg).Vaults(v.Owner.Public().ID()); got[0].CID() != v.ID() {
		t.Error("the true vault is not named first")
	}
}
