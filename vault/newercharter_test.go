//go:build slow

package vault_test

import (
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

// A member that was away while the charter changed comes back, and is the only one of the
// former charter that answers. It does not hide that there is a newer one: the member that
// came with that is found by whoever has the kit alone.
func TestOneFormerMemberHidesNoCharter(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 5, 5)
	all := operatorsOf(t, n)
	m := createOn(t, n, 0, all[:4]...)
	names := map[ident.PublicKey]string{}
	for _, x := range charterInForce(m).Members {
		names[x.Operator] = "operator=" + x.Name
	}
	away := func(operator int) {
		t.Helper()
		if _, err := n.Break(t.Context(), testnet.Kill, names[all[operator]]); err != nil {
			t.Fatal(err)
		}
	}
	away(3)
	next := mustChange(m, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0]: all[4]}})
	for i := range 3 {
		away(i)
	}
	if _, err := n.Heal(t.Context(), names[all[3]]); err != nil {
		t.Fatal(err)
	}
	empty := clienttest.EmptyMachine(t, n)
	got, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Bootstrap: n.Bootstrap(), Rights: ledger.Read, Device: "e", Options: empty.Options()})
	if err != nil || got.Charter.Number != next.Number {
		t.Errorf("charter %d, not %d: %v", got.Charter.Number, next.Number, err)
	}
}
