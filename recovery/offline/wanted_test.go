//go:build slow

package offline

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
	"holdfast/recovery/disks"
	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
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

// Two key files have no vault in common. Trying all on the disks would open the one that a guardian has planted.
func TestKeyFilesThatDisagreeChooseNoVault(t *testing.T) {
	g := newGuarded(t)
	planted := g.cfg.Vault
	g.keys[0].Places = []guardian.Place{{Vault: planted}}
	g.keys[1].Places = []guardian.Place{{Vault: ledgertest.NewVault("true", 4).ID()}}
	g.cfg.Shares, g.cfg.Vault = g.keys[:2], ident.CID{}
	if v, err := g.try(1, 2); !errors.Is(err, lookup.ErrManyVaults) {
		t.Errorf("got %v; the planted snapshots are opened: %v", err, err == nil && g.named(v, newest).Open)
	}
	g.cfg.Vault = planted
	if _, err := g.try(1, 2); err != nil {
		t.Errorf("with the vault's ID: %v", err)
	}
}
