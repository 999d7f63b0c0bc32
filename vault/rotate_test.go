//go:build slow

package vault_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/replica"
)

// TestRevokeReader: after a reader was revoked, new data goes to a recipient that it
// cannot open, and the readers that are left get the identity for it without a word
// being typed on their machines.
func TestRevokeReader(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 31)
	first := m.Backup(tree)
	gone := m.Joined("gone", devices.NewDevice{Rights: ledger.Read})
	left := m.Joined("left", devices.NewDevice{Rights: ledger.Read})
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	gone.Restore(first.ID(), tree)

	s := m.Open()
	r, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "gone")
	if err != nil || !r.Rotated || s.Replica.Charter().Number != 2 || s.Replica.Charter().Identity != 2 {
		t.Fatalf("rotated %v, charter %d with identity %d: %v", r.Rotated, s.Replica.Charter().Number, s.Replica.Charter().Identity, err)
	}
	if _, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "gone"); !errors.Is(err, ledger.ErrRevoked) {
		t.Errorf("revoked twice: %v", err)
	}
	s.Close()

	if err := os.WriteFile(filepath.Join(tree, "new"), noise(9, 200_000), 0o600); err != nil {
		t.Fatal(err)
	}
	ours, hosts := m.Backup(tree), host.Backup(tree)
	for _, id := range []string{ours.ID(), hosts.ID()} {
		left.Restore(id, tree)
		m.Restore(id, tree)
	}
	if _, err := trySync(gone); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("the revoked reader looks: %v", err)
	}
	wantSealed(t, m, gone, ours.ID())
	wantSealed(t, m, gone, hosts.ID())

	// A cache that is lost takes no key away.
	if err := os.RemoveAll(left.Home.Cache); err != nil {
		t.Fatal(err)
	}
	left.Restore(ours.ID(), tree)
	if err := os.RemoveAll(m.Home.Cache); err != nil {
		t.Fatal(err)
	}
	m.Restore(ours.ID(), tree)
	shownReceipt(t, m, ours.ID())
}

// TestRevokeFormerReader: a device that could read was made one that may only add, and has
// kept what it had.
func TestRevokeFormerReader(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	reader := m.Joined("laptop", devices.NewDevice{Rights: ledger.Read})
	m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	p, err := reader.Home.Load("shop")
	if err != nil {
		t.Fatal(err)
	}
	s := m.Open()
	defer s.Close()
	request := ledger.JoinRequest{Device: p.Device.Public(), Name: "laptop", Index: p.Index.Recipient().String()}
	if _, _, err := s.Registry.AddDevice(t.Context(), m.Kit.Entropy, devices.NewDevice{Request: request, Rights: ledger.Append}); err != nil {
		t.Fatal(err)
	}
	r, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "host")
	if err != nil || r.Rotated || s.Replica.Charter().Identity != 1 {
		t.Errorf("a device that could never read: rotated %v, identity %d: %v", r.Rotated, s.Replica.Charter().Identity, err)
	}
	r, err = s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "laptop")
	if err != nil || !r.Rotated || s.Replica.Charter().Identity != 2 {
		t.Fatalf("a former reader: rotated %v, identity %d: %v", r.Rotated, s.Replica.Charter().Identity, err)
	}
	s.Close()
	wantSealed(t, m, reader, m.Backup(makeTree(t, 33)).ID())
}

// Whoever rotates without revoking anybody leaves no reader behind.
func TestRotateLeavesNoReaderBehind(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 32)
	m.Backup(tree)
	reader := m.Joined("reader", devices.NewDevice{Rights: ledger.Read})
	if next := mustChange(m, charters.Change{Rotate: true}); next.Identity != 2 {
		t.Fatalf("identity %d", next.Identity)
	}
	if err := os.WriteFile(filepath.Join(tree, "new"), noise(9, 200_000), 0o600); err != nil {
		t.Fatal(err)
	}
	reader.Restore(m.Backup(tree).ID(), tree)
}

// wantSealed tries to open a snapshot, however it was come by, with what a revoked
// device has.
func wantSealed(t *testing.T, m, gone *clienttest.Merchant, id string) {
	t.Helper()
	p, err := gone.Home.Load("shop")
	if err != nil || len(p.Identities) != 1 {
		t.Fatalf("the revoked reader has %d identities, %v", len(p.Identities), err)
	}
	s, err := trySync(m)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	snap, err := s.Catalog.Resolve(t.Context(), id, catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	body, err := s.Replica.Body(t.Context(), snap.Link)
	if err != nil {
		t.Fatal(err)
	}
	b, err := ledger.ParseSnapshotBody(body)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := seal.OpenBytes(b.Sealed, 1<<20, p.Identities[0]); !errors.Is(err, seal.ErrSealed) {
		t.Errorf("the revoked reader opens %.8s: %v", id, err)
	}
}

// shownReceipt: a receipt of a snapshot under a later charter verifies, with what it
// shares with snapshots before.
func shownReceipt(t *testing.T, m *clienttest.Merchant, id string) {
	t.Helper()
	s, err := trySync(m)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	snap, err := s.Catalog.Resolve(t.Context(), id, catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	if out := shown(t, s, snap, false); out.Charter.Number != 2 || !out.Whole || out.Losses != 2 {
		t.Errorf("charter %d, whole %v, %d losses", out.Charter.Number, out.Whole, out.Losses)
	}
}
