//go:build slow

package vault_test

import (
	"errors"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
)

// Anybody can make a vault with the same guardians, and fill it. One guardian's file must not lead
// a recovery there while another's names the true vault.
func TestOneGuardianChoosesNoVault(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	keys, public := people(t, "Anna", "Ben", "Cleo")
	m, planted := createGuarded(t, n, public, 2), createGuarded(t, n, public, 2)
	where := lookup.Lookup{Bootstrap: n.Bootstrap(), Options: m.Options()}
	there := where
	there.Vault = planted.Kit.Vault
	own, err := devices.ShareOf(t.Context(), there, keys[0])
	if err != nil {
		t.Fatal(err)
	}
	ben := guardian.Contribution{From: "ben.key", Key: keys[1], Places: []guardian.Place{{Vault: m.Kit.Vault}}}
	for name, c := range map[string]struct {
		anna guardian.Contribution
		want error
	}{
		"a share":                        {guardian.Contribution{File: own.File}, lookup.ErrManyVaults},
		"a key file that names it":       {guardian.Contribution{Key: keys[0], Places: []guardian.Place{{Vault: there.Vault}}}, devices.ErrUnnamed},
		"a key file that names it twice": {guardian.Contribution{Key: keys[0], Places: []guardian.Place{{Vault: there.Vault}, {Vault: there.Vault}}}, devices.ErrUnnamed},
	} {
		given := []guardian.Contribution{c.anna, ben}
		if kit, err := (devices.Recovery{Lookup: where, Contributions: given}).Kit(t.Context()); !errors.Is(err, c.want) {
			t.Errorf("%s: %v; the planted vault is opened: %v", name, err, kit.Entropy == planted.Kit.Entropy)
		}
		if kit, err := (devices.Recovery{Lookup: there, Contributions: given}).Kit(t.Context()); err != nil || kit.Entropy != planted.Kit.Entropy {
			t.Errorf("%s, with the vault's ID: %v", name, err)
		}
	}
}
