//go:build slow

package vault_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/race"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/sessiontest"
)

// opensNewData reports whether a machine's profile has the identity that a charter seals to.
func opensNewData(m *clienttest.Merchant, ch ledger.Charter) bool {
	m.T.Helper()
	p, err := m.Home.Load("shop")
	if err != nil {
		m.T.Fatal(err)
	}
	return slices.ContainsFunc(p.Identities, func(id seal.Identity) bool { return id.Recipient().String() == ch.Recipient })
}

// A rotation is interrupted as soon as its machine has the new identity. Revoking that machine
// later still rotates.
func TestRevokeAfterInterruptedRotation(t *testing.T) {
	race.Skip(t, race.Sequential)
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	laptop := m.Joined("laptop", devices.NewDevice{Rights: ledger.Full})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	laptop.Now = func() time.Time {
		if p, err := laptop.Home.Load("shop"); err == nil && len(p.Identities) > 1 {
			cancel()
		}
		return time.Now()
	}
	s := laptop.Open()
	if out, err := s.Charters.Change(ctx, m.Kit.Entropy, charters.Change{Rotate: true}); !out.Done {
		t.Fatal(err)
	}
	s.Close()
	s = m.Open()
	r, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "laptop")
	if err != nil || !r.Rotated {
		t.Fatalf("rotated %v: %v", r.Rotated, err)
	}
	if opensNewData(laptop, s.Replica.Charter()) {
		t.Errorf("the revoked device has identity %d, which is in force", s.Replica.Charter().Identity)
	}
}

// An enrolment with the new identity reaches one member, which then goes away. The device may have
// fetched it there, so revoking the device rotates.
func TestRevokeAfterUnfinishedRenewal(t *testing.T) {
	race.Skip(t, race.Sequential)
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	laptop := m.Joined("laptop", devices.NewDevice{Rights: ledger.Read})
	p, err := laptop.Home.Load("shop")
	if err != nil {
		t.Fatal(err)
	}
	s := m.Open()
	if err := sessiontest.KeepUntold(t, s, m.Kit.Entropy, charters.Change{Rotate: true}); err != nil {
		t.Fatal(err)
	}
	s.Close()
	s = m.Synced()
	sealed := sessiontest.OfferKeysToOne(t, s, m.Kit.Entropy, p.Device.Public())
	_, leaked, err := local.OpenKeys(sealed, p.Index)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Break(t.Context(), testnet.Kill, "operator="+s.Replica.Charter().Members[0].Name); err != nil {
		t.Fatal(err)
	}
	r, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "laptop")
	if err != nil || !r.Rotated {
		t.Fatalf("rotated %v: %v", r.Rotated, err)
	}
	if slices.ContainsFunc(leaked, func(id seal.Identity) bool { return id.Recipient().String() == s.Replica.Charter().Recipient }) {
		t.Errorf("the revoked device can have identity %d, which is in force", s.Replica.Charter().Identity)
	}
}

// An append device is being given the right to read when all members but one fail. The enrolment is
// never certified, so revoking the device does not rotate: that member must not have its keys.
func TestUnfinishedRaiseDisclosesNoKey(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	p, err := host.Home.Load("shop")
	if err != nil {
		t.Fatal(err)
	}
	raise := devices.NewDevice{Request: ledger.JoinRequest{Device: p.Device.Public(), Name: "host", Index: p.Index.Recipient().String()}}
	s := m.Synced()
	add := func(rights ledger.Rights) error {
		raise.Rights = rights
		_, _, err := s.Registry.AddDevice(t.Context(), m.Kit.Entropy, raise)
		return err
	}
	if err := add(ledger.Read); err != nil {
		t.Fatal(err)
	}
	if host.Synced(); !opensNewData(host, s.Replica.Charter()) {
		t.Error("the device has not got the key with its right to read")
	}
	if err := add(ledger.Append); err != nil {
		t.Fatal(err)
	}
	for _, member := range s.Replica.Charter().Members[1:] {
		if _, err := n.Break(t.Context(), testnet.Kill, "operator="+member.Name); err != nil {
			t.Fatal(err)
		}
	}
	if err := add(ledger.Read); !errors.Is(err, poll.ErrNoQuorum) {
		t.Fatalf("with one member: %v", err)
	}
	var sent replica.Draft
	data, err := os.ReadFile(s.Replica.DraftPath(s.Replica.Charter().Owner))
	if err := errors.Join(err, wire.Decode(data, &sent)); err != nil {
		t.Fatal(err)
	}
	body, err := ledger.ParseEnrolBody(sent.Body)
	if err != nil {
		t.Fatal(err)
	}
	if _, leaked, _ := local.OpenKeys(body.Sealed, p.Index); len(leaked) > 0 {
		t.Error("the member has the vault's key for a device that the ledger does not allow to read")
	}
}
