package vault_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/charters"
	"holdfast/vault/devices"
)

// opensNewData reports whether a machine's profile has the identity that a charter seals to.
func (m *merchant) opensNewData(ch ledger.Charter) bool {
	m.t.Helper()
	p, err := m.home.Load("shop")
	if err != nil {
		m.t.Fatal(err)
	}
	return slices.ContainsFunc(p.Identities, func(id seal.Identity) bool { return id.Recipient().String() == ch.Recipient })
}

// A rotation is interrupted as soon as its machine has the new identity. Revoking that machine
// later still rotates.
func TestRevokeAfterInterruptedRotation(t *testing.T) {
	race.Skip(t, race.Sequential)
	m := createVault(t, newNetwork(t, 4, 4))
	laptop := m.joined("laptop", devices.NewDevice{Rights: ledger.Full})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	laptop.now = func() time.Time {
		if p, err := laptop.home.Load("shop"); err == nil && len(p.Identities) > 1 {
			cancel()
		}
		return time.Now()
	}
	s := laptop.open()
	if out, err := s.Charters.Change(ctx, m.kit.Entropy, charters.Change{Rotate: true}); !out.Done {
		t.Fatal(err)
	}
	s.Close()
	s = m.open()
	r, err := s.Registry.RevokeDevice(t.Context(), m.kit.Entropy, "laptop")
	if err != nil || !r.Rotated {
		t.Fatalf("rotated %v: %v", r.Rotated, err)
	}
	if laptop.opensNewData(s.Charter()) {
		t.Errorf("the revoked device has identity %d, which is in force", s.Charter().Identity)
	}
}
