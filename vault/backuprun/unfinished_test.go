//go:build slow

package backuprun_test

import (
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

// A machine that died between votes and certificate holds back what its entry refers to. It
// is named, and the revocation of its device ends that.
func TestDeadDevice(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	dying := host.Open()
	if _, err := dying.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	entry := backuprun.DieVoted(t, dying, "a last backup")
	dying.Close()

	s := m.Synced()
	defer s.Close()
	left := devices.UnfinishedEntries(t.Context(), s.Replica)
	if len(left) != 1 || left[0].Entry != entry || left[0].Name != "host" || left[0].Members != 3 || left[0].Since.IsZero() || left[0].Revoked {
		t.Fatalf("unfinished: %+v", left)
	}
	before := s.Replica.Charter().Number
	r, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "host")
	if err != nil || !r.Closed || len(r.Unfinished) > 0 {
		t.Fatalf("revoke: %+v, %v", r, err)
	}
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left := devices.UnfinishedEntries(t.Context(), s.Replica); len(left) > 0 || s.Replica.Charter().Number != before+1 {
		t.Errorf("after the revocation: %+v, charter %d", left, s.Replica.Charter().Number)
	}
}
