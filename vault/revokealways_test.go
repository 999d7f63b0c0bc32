//go:build slow

package vault_test

import (
	"errors"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/replica"
	"holdfast/vault/sessiontest"
)

// TestRevokeFrozen: a change that was interrupted keeps no device in.
func TestRevokeFrozen(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 2, 2))
	gone := m.Joined("gone", devices.NewDevice{Rights: ledger.Read})
	s := m.Open()
	defer s.Close()
	if err := sessiontest.FreezeFor(t.Context(), s, m.Kit.Entropy, charters.Change{Renew: true}); err != nil {
		t.Fatal(err)
	}
	if r, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "gone"); err != nil || !r.Rotated {
		t.Fatalf("%+v, %v", r, err)
	}
	s.Close()
	if _, err := trySync(gone); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("the revoked device looks: %v", err)
	}
	if err := tryBackup(m, []byte("afterwards")); err != nil {
		t.Errorf("the vault is stopped: %v", err)
	}
}
