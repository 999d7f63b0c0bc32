package vault_test

import (
	"errors"
	"testing"

	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/vault/charters"
	"holdfast/vault/devices"
	"holdfast/vault/replica"
)

// TestRevokeFrozen: a change that was interrupted keeps no device in.
func TestRevokeFrozen(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := createVault(t, newNetwork(t, 2, 2))
	gone := m.joined("gone", devices.NewDevice{Rights: ledger.Read})
	s := m.open()
	defer s.Close()
	if err := s.FreezeFor(t.Context(), m.kit.Entropy, charters.Change{Renew: true}); err != nil {
		t.Fatal(err)
	}
	if r, err := s.Registry.RevokeDevice(t.Context(), m.kit.Entropy, "gone"); err != nil || !r.Rotated {
		t.Fatalf("%+v, %v", r, err)
	}
	s.Close()
	if _, err := gone.sync(); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("the revoked device looks: %v", err)
	}
	if err := m.tryBackup([]byte("afterwards")); err != nil {
		t.Errorf("the vault is stopped: %v", err)
	}
}
