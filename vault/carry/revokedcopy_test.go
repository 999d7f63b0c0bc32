//go:build slow

package carry_test

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/devices"
)

func TestThiefDisplacesNoCopyOfARevokedDevice(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m, archive := clienttest.CreateVault(t, n), clienttest.CreateVault(t, n)
	till := m.Joined("till", devices.NewDevice{Rights: ledger.Append})
	clienttest.WriteRandom(t, filepath.Join(dir, "sales"), 100)
	for range 2 {
		m.Backup(dir)
		till.Backup(dir)
	}
	night := func(leaving int) forget.Choice {
		t.Helper()
		from, to := m.ReadyToCarry(), archive.ReadyToCarry()
		defer from.Close()
		defer to.Close()
		runCopy(t, from, to, carry.Selection{})
		choice, err := to.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Last: 1}})
		if err != nil || len(choice.Leave) != leaving {
			t.Fatalf("%d copies leave, want %d: %v", len(choice.Leave), leaving, err)
		}
		return choice
	}
	night(2)
	s := m.Open()
	if _, err := s.Registry.RevokeDevice(ctx, m.Kit.Entropy, "till"); err != nil {
		t.Fatal(err)
	}
	s.Close()
	if !night(1).Leave[0].Info.Carried.Lane.IsZero() {
		t.Error("a copy of the revoked device leaves")
	}
}

func TestRevocationCoversWhatAnotherDeviceHasRewritten(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateVault(t, n)
	till := m.Joined("till", devices.NewDevice{Rights: ledger.Append})
	office := m.Joined("office", devices.NewDevice{Rights: ledger.Full})
	clienttest.WriteRandom(t, filepath.Join(dir, "sales"), 100)
	for range 2 {
		made, s := till.Backup(dir), office.ReadyToCarry()
		clienttest.CarryNamed(t, s, made.ID(), snapshot.Rewritten, "secret")
		m.RequestDeletion(s, made.ID())
		s.Close()
	}
	from, to := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer from.Close()
	defer to.Close()
	night := func(leaving int) {
		t.Helper()
		runCopy(t, from, to, carry.Selection{})
		for name, s := range map[string]*vault.Session{"source": from, "destination": to} {
			choice, err := s.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Last: 1}})
			if err != nil || len(choice.Leave) != leaving {
				t.Errorf("%d leave the %s, want %d: %v", len(choice.Leave), name, leaving, err)
			}
		}
	}
	night(2)
	if _, err := from.Registry.RevokeDevice(ctx, m.Kit.Entropy, "till"); err != nil {
		t.Fatal(err)
	}
	night(0)
}
