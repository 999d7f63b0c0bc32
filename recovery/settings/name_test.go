//go:build slow

package settings

import "testing"

func TestVaultName(t *testing.T) {
	withJob := func(name string) Machine {
		return Machine{Settings: Settings{Vault: name, Jobs: []Job{{Name: "nightly"}}}}
	}
	gateway, revoked := Machine{Settings: Settings{Vault: "gateway"}}, withJob("thief")
	revoked.Revoked = true
	for want, machines := range map[string][]Machine{
		"shop":    {revoked, withJob("../keys"), withJob(""), gateway, withJob("shop"), withJob("older")},
		"gateway": {withJob("-x"), gateway},
		"":        {revoked},
	} {
		if got := VaultName(machines); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
}

func TestTheVaultsNameIsNoChangeOfSettings(t *testing.T) {
	earlier := Settings{Jobs: []Job{{Name: "nightly", Keys: Keys{}.With("paths", "/srv")}}}
	item, _, err := Encode(earlier)
	named := earlier
	named.Vault = "shop"
	if err != nil || !named.hasWorkOf(item) {
		t.Errorf("the name counts as a change: %v", err)
	}
	named.Omitted++
	if named.hasWorkOf(item) {
		t.Error("a change is missed")
	}
}
