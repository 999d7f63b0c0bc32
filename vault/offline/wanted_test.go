package offline

import (
	"errors"
	"testing"

	"holdfast/ledger/ledgertest"
	"holdfast/vault/disks"
	"holdfast/vault/guardian"
	"holdfast/vault/lookup"
)

// A share names one vault, and another guardian's key file a different one. No disk is read then.
func TestOneGuardianChoosesNoVaultOnDisks(t *testing.T) {
	key, err := guardian.Generate("Ben")
	if err != nil {
		t.Fatal(err)
	}
	_, err = wanted(Config{Disks: &disks.Set{}, Shares: []guardian.Contribution{
		{File: guardian.ShareFile{Vault: ledgertest.NewVault("planted", 4).ID()}},
		{Key: key, Places: []guardian.Place{{Vault: ledgertest.NewVault("true", 4).ID()}}},
	}})
	if !errors.Is(err, lookup.ErrManyVaults) {
		t.Errorf("got %v", err)
	}
}
