//go:build slow

package vault_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/sessiontest"
)

// Readers are given a new key by a machine that has not seen all of the owner's lane. A device that has
// lost the right to read meanwhile is not sent it: any member could pass on what is proposed.
func TestStaleRenewalDisclosesNoKey(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	words := m.Kit.Entropy
	desk := m.Joined("desk", devices.NewDevice{Rights: ledger.Append})
	laptop := m.Joined("laptop", devices.NewDevice{Rights: ledger.Read})
	p, err := laptop.Home.Load("shop")
	if err != nil {
		t.Fatal(err)
	}
	desk.Synced().Close()
	s := m.Open()
	if err := sessiontest.KeepUntold(t, s, words, charters.Change{Rotate: true}); err != nil {
		t.Fatal(err)
	}
	s.Close()

	// A liar that answers alone shows the new charter, and hides a revocation before it.
	chain := func(of *clienttest.Merchant) string { return filepath.Join(of.Home.CacheDir(p.Vault), "charters") }
	if err := os.CopyFS(chain(desk), os.DirFS(chain(m))); err != nil {
		t.Fatal(err)
	}
	s = m.Synced()
	other := desk.Open()
	ended, cancel := context.WithCancel(t.Context()) // what would be proposed stays as a draft
	cancel()
	_, err = other.Charters.RenewReaders(ended, words)
	if _, draft := os.Stat(other.Replica.DraftPath(s.Replica.Charter().Owner)); err == nil || !errors.Is(draft, os.ErrNotExist) {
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
	if g := s.Replica.History.Grants[p.Device.Public()]; g.Rights != ledger.Append {
		t.Errorf("the device has the rights %q again", g.Rights)
	}
	if laptop.Synced(); opensNewData(laptop, s.Replica.Charter()) {
		t.Error("a device that may only add has the new key")
	}

	raised := s.Replica.History.Grants[p.Device.Public()]
	raised.Rights = ledger.Read // as in a raise that the lowering has overtaken
	_, err = s.Charters.EnrolSealed(ended, words, p.Grant, raised)
	if _, draft := os.Stat(s.Replica.DraftPath(s.Replica.Charter().Owner)); err == nil || !errors.Is(draft, os.ErrNotExist) {
		t.Errorf("keys were offered for a device that may only add: %v", err)
	}

	s.Replica.History.Revoked[p.Device.Public()] = true // as after a revocation that came first
	if _, err := s.Charters.EnrolSealed(ended, words, p.Grant, s.Replica.History.Grants[p.Device.Public()]); !errors.Is(err, ledger.ErrRevoked) {
		t.Errorf("keys were offered for a revoked device: %v", err)
	}
}

// One member answers alone, without the enrolment that another machine has made. Owner commands
// do not take that for the truth: a raise is no first enrolment, and nothing is called done already.
func TestStaleRaiseDisclosesNoKey(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	words := m.Kit.Entropy
	desk := m.Joined("desk", devices.NewDevice{Rights: ledger.Append})
	m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	s := m.Synced()
	if _, err := s.Registry.RevokeDevice(t.Context(), words, "host"); err != nil {
		t.Fatal(err)
	}
	members := s.Replica.Charter().Members
	s.Close()
	kill := func(members ...ledger.Member) {
		for _, member := range members {
			if _, err := n.Break(t.Context(), testnet.Kill, "operator="+member.Name); err != nil {
				t.Fatal(err)
			}
		}
	}
	key, index, err := local.NewDeviceKeys()
	if err != nil {
		t.Fatal(err)
	}
	host := devices.NewDevice{Rights: ledger.Append, Request: ledger.JoinRequest{Device: key.Public(), Name: "host", Index: index.Recipient().String()}}
	kill(members[0])
	if _, _, err := desk.Open().Registry.AddDevice(t.Context(), words, host); err != nil {
		t.Fatal(err)
	}
	kill(members[1:]...)
	if _, err := n.Heal(t.Context(), "operator="+members[0].Name); err != nil {
		t.Fatal(err)
	}

	s = m.Open()
	if _, err := s.Registry.RevokeDevice(t.Context(), words, "host"); !errors.Is(err, poll.ErrNoQuorum) {
		t.Errorf("revoke a device whose name was a revoked one's: %v", err)
	}
	if out, err := s.Charters.Change(t.Context(), words, charters.Change{}); out.Done || !errors.Is(err, poll.ErrNoQuorum) {
		t.Errorf("one member's word says that there is nothing to change: %v", err)
	}
	host.Rights = ledger.Read
	if _, _, err := s.Registry.AddDevice(t.Context(), words, host); !errors.Is(err, poll.ErrNoQuorum) {
		t.Fatalf("with one member: %v", err)
	}
	var sent replica.Draft
	data, err := os.ReadFile(s.Replica.DraftPath(s.Replica.Charter().Owner))
	if err := errors.Join(err, wire.Decode(data, &sent)); err != nil {
		t.Fatal(err)
	}
	if body, err := ledger.ParseEnrolBody(sent.Body); err != nil || len(body.Sealed) > 0 {
		t.Errorf("the member has keys for a device whose revocation would not rotate: %v", err)
	}
}
