package vault_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/ledger"
	"holdfast/vault/charters"
	"holdfast/vault/devices"
)

// Readers are given a new key by a machine that has not seen all of the owner's lane. A device that has
// lost the right to read meanwhile is not sent it: any member could pass on what is proposed.
func TestStaleRenewalDisclosesNoKey(t *testing.T) {
	t.Parallel()
	m := createVault(t, newNetwork(t, 4, 4))
	words := m.kit.Entropy
	desk := m.joined("desk", devices.NewDevice{Rights: ledger.Append})
	laptop := m.joined("laptop", devices.NewDevice{Rights: ledger.Read})
	p, err := laptop.home.Load("shop")
	if err != nil {
		t.Fatal(err)
	}
	desk.synced().Close()
	s := m.open()
	if err := s.KeepUntold(t, words, charters.Change{Rotate: true}); err != nil {
		t.Fatal(err)
	}
	s.Close()

	// A liar that answers alone shows the new charter, and hides a revocation before it.
	chain := func(of *merchant) string { return filepath.Join(of.home.CacheDir(p.Vault), "charters") }
	if err := os.CopyFS(chain(desk), os.DirFS(chain(m))); err != nil {
		t.Fatal(err)
	}
	s = m.synced()
	other := desk.open()
	ended, cancel := context.WithCancel(t.Context()) // what would be proposed stays as a draft
	cancel()
	_, err = other.Charters.RenewReaders(ended, words)
	if _, draft := os.Stat(other.DraftPath(s.Charter().Owner)); err == nil || !errors.Is(draft, os.ErrNotExist) {
		t.Errorf("keys were offered by a lane that ends before their charter: %v", err)
	}

	// Another machine takes the right to read away first.
	lower := devices.NewDevice{Rights: ledger.Append, Request: ledger.JoinRequest{Device: p.Device.Public(), Name: "laptop", Index: p.Index.Recipient().String()}}
	if _, _, err := other.Registry.AddDevice(t.Context(), words, lower); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Charters.RenewReaders(t.Context(), words); err != nil {
		t.Fatal(err)
	}
	if g := s.History.Grants[p.Device.Public()]; g.Rights != ledger.Append {
		t.Errorf("the device has the rights %q again", g.Rights)
	}
	if laptop.synced(); laptop.opensNewData(s.Charter()) {
		t.Error("a device that may only add has the new key")
	}

	s.History.Revoked[p.Device.Public()] = true // as after a revocation that came first
	if _, err := s.Charters.EnrolSealed(ended, words, p.Grant, s.History.Grants[p.Device.Public()]); !errors.Is(err, ledger.ErrRevoked) {
		t.Errorf("keys were offered for a revoked device: %v", err)
	}
}
