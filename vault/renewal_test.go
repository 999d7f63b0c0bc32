package vault_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/race"
	"holdfast/node/policy"
	"holdfast/testnet"
	"holdfast/vault/charters"
)

// TestRenewalThatMisses: a member that has lost its votes and gives no new key is named, and
// no charter is used up; when its operator lets it take the vault, the same change brings it
// back.
func TestRenewalThatMisses(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := newNetwork(t, 4, 4)
	m := createVault(t, n)
	if _, err := n.Break(t.Context(), testnet.Wipe, "node-2"); err != nil {
		t.Fatal(err)
	}
	dir := n.NodeDir("node-2")
	path := filepath.Join(dir, "node.toml")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	listed := "vaults = \"listed\"\n" + strings.ReplaceAll(string(text), "vaults = \"open\"\n", "")
	if err := os.WriteFile(path, []byte(listed), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Heal(t.Context(), "node-2"); err != nil {
		t.Fatal(err)
	}
	renew := func() (charters.Changed, error) {
		s := m.open()
		defer s.Close()
		return s.Charters.Change(t.Context(), m.kit.Entropy, charters.Change{Renew: true})
	}
	out, err := renew()
	if !errors.Is(err, charters.ErrNoneRenewed) || out.Done || out.Charter.Number != 1 {
		t.Fatalf("charter %d, done %v: %v", out.Charter.Number, out.Done, err)
	}
	if !strings.Contains(err.Error(), "only the vaults that its operator has listed") {
		t.Errorf("%v does not say why", err)
	}
	if err := policy.Allow(dir, policy.Allowance{Vault: m.charter().ID()}); err != nil {
		t.Fatal(err)
	}
	until(t, "the node has read its operator's list", func() bool {
		out, err = renew()
		return !errors.Is(err, charters.ErrNoneRenewed)
	})
	if err != nil || out.Charter.Number != 2 {
		t.Fatalf("charter %d: %v", out.Charter.Number, err)
	}
	if r := m.backup(makeTree(t, 40)); !r.Complete() {
		t.Errorf("%d of %d members", r.Final.Acks, r.Final.Members)
	}
}
