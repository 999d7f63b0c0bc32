//go:build slow

package vault_test

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/p2p/shardrpc"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/lookup"
)

// trySync opens the vault and looks at it.
func trySync(m *clienttest.Merchant) (*vault.Session, error) {
	s := m.Open()
	_, err := s.Replica.Sync(m.T.Context())
	return s, err
}

// tryBackup is backup where it may fail.
func tryBackup(m *clienttest.Merchant, p []byte) error {
	s := m.Open()
	defer s.Close()
	if _, err := s.Begin(m.T.Context()); err != nil {
		return err
	}
	_, err := backuprun.Run(m.T.Context(), s, backuprun.Backup{Name: "f", Stream: bytes.NewReader(p), Program: "test"})
	return err
}

// TestJoinByInvitation: a machine becomes a device without a secret leaving another
// one, and has what its rights ask for, and no more.
func TestJoinByInvitation(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 11)
	m.Backup(tree)

	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	r := host.Backup(tree)
	m.Restore(r.ID(), tree)
	s, err := trySync(host)
	if err != nil {
		t.Fatal(err)
	}
	snap, err := s.Catalog.Resolve(t.Context(), r.ID(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Catalog.Read(t.Context(), snap, nil); !errors.Is(err, replica.ErrNoRight) || snap.Open {
		t.Errorf("a device that may only add reads: %v", err)
	}

	reader := m.Joined("reader", devices.NewDevice{Rights: ledger.Read, Life: time.Hour})
	reader.Restore(r.ID(), tree) // two devices have a latest one
	if err := tryBackup(reader, []byte("x")); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("a device that may only read adds: %v", err)
	}
	later := reader.Options()
	later.Now = func() time.Time { return time.Now().Add(2 * time.Hour) }
	old, err := vault.Open(t.Context(), reader.Home, "shop", later)
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	if _, err := old.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := old.Catalog.Read(t.Context(), snap, nil); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("reads after the grant's end: %v", err)
	}
}

// TestJoinRefusals: an invitation is for one machine and one vault, and stands for
// nothing that the ledger does not say.
func TestJoinRefusals(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	host := clienttest.EmptyMachine(t, n)
	request := host.Request("host")
	invite, err := m.Admits(request, devices.NewDevice{Rights: ledger.Append})
	if err != nil {
		t.Fatal(err)
	}
	join := func(on *clienttest.Merchant, j devices.JoinOptions) error {
		j.Options = on.Options()
		_, err := devices.Join(t.Context(), on.Home, j)
		return err
	}
	if err := join(clienttest.EmptyMachine(t, n), devices.JoinOptions{Invite: invite, Name: "shop"}); !errors.Is(err, local.ErrNotInvited) {
		t.Errorf("another machine: %v", err)
	}
	other := clienttest.CreateVault(t, n)
	if err := join(host, devices.JoinOptions{Invite: invite, Vault: other.Kit.Vault}); !errors.Is(err, devices.ErrMismatch) {
		t.Errorf("another vault: %v", err)
	}
	if err := join(host, devices.JoinOptions{Invite: invite, Name: "no name"}); !errors.Is(err, local.ErrName) {
		t.Errorf("no name: %v", err)
	}
	if err := join(host, devices.JoinOptions{Invite: invite}); err != nil {
		t.Errorf("after all that: %v", err)
	}
	if err := join(host, devices.JoinOptions{Invite: invite, Name: "again"}); !errors.Is(err, local.ErrNotInvited) {
		t.Errorf("twice: %v", err)
	}

	wrong := m.Kit.Entropy
	wrong[0] ^= 1
	s := m.Open()
	defer s.Close()
	if _, _, err := s.Registry.AddDevice(t.Context(), wrong, devices.NewDevice{}); !errors.Is(err, lookup.ErrWrongWords) {
		t.Errorf("wrong words: %v", err)
	}
	if _, err := s.Registry.RevokeDevice(t.Context(), wrong, "host"); !errors.Is(err, lookup.ErrWrongWords) {
		t.Errorf("wrong words: %v", err)
	}
	if _, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "nobody"); !errors.Is(err, history.ErrNoDevice) {
		t.Errorf("no such device: %v", err)
	}
}

// TestRevoke: a revoked device is refused by members and by holders, is told so, and
// cannot come back. What it has added stays.
func TestRevoke(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 12)
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Full})
	kept := host.Backup(tree)
	busy := host.Open()
	if _, err := busy.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	snap, err := busy.Catalog.Resolve(t.Context(), kept.ID(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	s := m.Open()
	r, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "host")
	if err != nil || r.Final.Acks != 4 || r.Device.Grant.Name != "host" {
		t.Fatalf("revoke: %+v, %v", r.Final, err)
	}
	if _, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, r.Device.Grant.Device.String()); !errors.Is(err, ledger.ErrRevoked) {
		t.Errorf("revoked twice: %v", err)
	}
	s.Close()

	if err := os.RemoveAll(host.Home.Cache); err != nil { // what it has in its cache it may read for ever
		t.Fatal(err)
	}
	if _, err := backuprun.Run(t.Context(), busy, backuprun.Backup{Name: "f", Stream: bytes.NewReader(noise(1, 1<<20)), Program: "test"}); !errors.Is(err, ledger.ErrRevoked) && !errors.Is(err, shardrpc.ErrRevoked) {
		t.Errorf("a run that was under way goes on: %v", err)
	}
	if v, err := busy.Catalog.Read(t.Context(), snap, nil); err == nil {
		if _, err := v.Tree(t.Context(), snap.Info.Root); !errors.Is(err, shardrpc.ErrRevoked) {
			t.Errorf("a run that was under way reads on: %v", err)
		}
		v.Close()
	}
	busy.Close()
	if _, err := trySync(host); !errors.Is(err, replica.ErrNoRight) || !errors.Is(err, ledger.ErrRevoked) {
		t.Errorf("a revoked device looks: %v", err)
	}
	if err := tryBackup(host, []byte("x")); !errors.Is(err, replica.ErrNoRight) || !errors.Is(err, ledger.ErrRevoked) {
		t.Errorf("a revoked device adds: %v", err)
	}
	m.Restore(kept.ID(), tree)
}

// TestAddAgain: to add a device again replaces what it may do, and it takes what is
// sealed to it without a word being typed.
func TestAddAgain(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 13)
	first := m.Backup(tree)
	host := clienttest.EmptyMachine(t, n)
	request := host.Request("host")
	invite, err := m.Admits(request, devices.NewDevice{Rights: ledger.Append})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := devices.Join(t.Context(), host.Home, devices.JoinOptions{Invite: invite, Options: host.Options()}); err != nil {
		t.Fatal(err)
	}
	if _, err := m.Admits(request, devices.NewDevice{Rights: ledger.Full}); err != nil {
		t.Fatal(err)
	}
	host.Restore(first.ID(), tree)
	host.Backup(tree)
	if _, err := m.Admits(request, devices.NewDevice{Rights: ledger.Append}); err != nil {
		t.Fatal(err)
	}
	s, err := trySync(host)
	if err != nil || s.Replica.Rights() != ledger.Append {
		t.Errorf("rights %s, %v", s.Replica.Rights(), err)
	}
	p, err := host.Home.Load("shop")
	if err != nil || len(p.Identities) != 0 {
		t.Errorf("a device that may only add keeps identities: %v", err)
	}
	s.Close()
	s = m.Open()
	defer s.Close()
	if _, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "host"); err != nil {
		t.Fatal(err)
	}
	if _, err := m.Admits(request, devices.NewDevice{Rights: ledger.Full}); !errors.Is(err, local.ErrBusy) {
		t.Errorf("two writers on one machine: %v", err)
	}
	s.Close()
	if _, err := m.Admits(request, devices.NewDevice{Rights: ledger.Full}); !errors.Is(err, ledger.ErrRevoked) {
		t.Errorf("a revoked device comes back: %v", err)
	}
}

// TestQuotaOfADevice: what a stolen device can add is bounded, by every node, and
// shown; a node that is silent counts as empty.
func TestQuotaOfADevice(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	const quota = 8 << 20
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append, Quota: quota})
	use := func(on *clienttest.Merchant) devices.DeviceUse {
		t.Helper()
		s, err := trySync(on)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		uses, err := s.Registry.DeviceUses(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, u := range uses {
			if u.Grant.Name == "host" {
				return u
			}
		}
		t.Fatal("the device is not listed")
		return devices.DeviceUse{}
	}
	if u := use(m); u.Used != 0 || u.Bound != quota || u.Unbounded || u.Nodes != 4 || u.Silent != 0 {
		t.Errorf("before: %+v", u)
	}
	if err := tryBackup(host, noise(1, 1<<20)); err != nil {
		t.Fatal(err)
	}
	u := use(m)
	if u.Used < 2<<20 || u.Used > 4<<20 || u.Used+u.Bound != quota {
		t.Errorf("after 1 MiB at 2/4: %d used, %d may follow", u.Used, u.Bound)
	}
	if own := use(host); own.Used != u.Used || own.Bound != u.Bound {
		t.Errorf("the device itself is told %d used, %d may follow", own.Used, own.Bound)
	}
	if err := tryBackup(host, noise(2, 8<<20)); !errors.Is(err, shardrpc.ErrQuota) {
		t.Errorf("above the quota: %v", err)
	}
	if u := use(m); u.Used > quota || u.Used+u.Bound != quota {
		t.Errorf("after all: %d used, %d may follow", u.Used, u.Bound)
	}
	if _, err := n.Break(t.Context(), testnet.Kill, "node-1"); err != nil {
		t.Fatal(err)
	}
	before := u
	if u := use(m); u.Silent != 1 || u.Used >= quota || u.Bound <= quota-before.Used-quota/2 {
		t.Errorf("with a silent node: %+v", u)
	}
}

// A reader that was enrolled for 30 days has a profile like a recovery's. It keeps its grant.
func TestRecoveryTakesNoEnrolledReader(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	const life = 30 * 24 * time.Hour
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	laptop := m.Joined("laptop", devices.NewDevice{Rights: ledger.Read, Life: life})
	before, err := laptop.Home.Load("shop")
	if err != nil {
		t.Fatal(err)
	}
	_, err = devices.Claim(t.Context(), laptop.Home, devices.ClaimOptions{
		Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "laptop", Options: laptop.Options(), Life: life, Resume: true,
	})
	if !errors.Is(err, local.ErrExists) {
		t.Errorf("the recovery: %v", err)
	}
	if after, err := laptop.Home.Load("shop"); err != nil || after.Grant.CID() != before.Grant.CID() {
		t.Errorf("the reader has another grant: %v", err)
	}
}
