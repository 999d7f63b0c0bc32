//go:build slow

package vault_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// beforeEntry returns options with which f is called once, just before the first entry is signed.
func beforeEntry(o local.Options, f func()) local.Options {
	var once sync.Once
	now := o.WithDefaults().Now
	o.Now = func() time.Time {
		if bytes.Contains(debug.Stack(), []byte("replica.(*Replica).Sign(")) {
			once.Do(f)
		}
		return now()
	}
	return o
}

// Nodes serve a grant whether or not it is enrolled, but only an enrolled device can be named and
// revoked. So a machine that is killed before its enrolment must have no keys on its disk.
func TestNoKeysBeforeEnrolment(t *testing.T) {
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	var kit local.Kit
	for _, command := range []string{"create", "join"} {
		m := clienttest.EmptyMachine(t, n)
		var early error
		o := beforeEntry(m.Options(), func() { _, early = m.Home.Load("shop") })
		var err error
		if command == "create" {
			_, _, err = vault.Create(t.Context(), m.Home, vault.CreateOptions{
				Name: "shop", Bootstrap: n.Bootstrap(), Device: command, Rights: ledger.Full, Options: o,
				Retention: time.Hour * 24 * 30, Cooling: time.Hour * 24 * 7, Trash: time.Hour * 24 * 7,
				KeepKit: func(k local.Kit) error { kit = k; return nil },
			})
		} else {
			_, err = devices.Claim(t.Context(), m.Home, devices.ClaimOptions{Kit: kit, Name: "shop", Rights: ledger.Full, Device: command, Enrol: true, Options: o})
		}
		if err != nil {
			t.Fatal(err)
		}
		if !errors.Is(early, local.ErrNoVault) {
			t.Errorf("%s: the profile before the enrolment: %v", command, early)
		}
		if p, err := m.Home.Load("shop"); err != nil || len(p.Identities) != 1 {
			t.Errorf("%s: the profile after it: %v", command, err)
		}
	}
}

// A second device of one name is enrolled, and the revoking machine has not seen that.
func TestRevokeNameOnAnOldView(t *testing.T) {
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	desk := m.Joined("desk", devices.NewDevice{Rights: ledger.Append})
	s, err := vault.Open(t.Context(), desk.Home, "shop", beforeEntry(desk.Options(), func() {
		m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	}))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	_, err = s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "host")
	if !errors.Is(err, history.ErrManyDevices) || len(s.Replica.History.Revoked) > 0 {
		t.Errorf("%d devices are revoked: %v", len(s.Replica.History.Revoked), err)
	}
}

// The folder is put back as it was when the enrolment was about to be voted on, as after kill -9.
func TestKilledCreateOrJoinIsRepeated(t *testing.T) {
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.EmptyMachine(t, n)
	dir, left := m.Home.VaultDir("shop"), t.TempDir()
	var kit local.Kit
	create := func(o local.Options) error {
		_, _, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
			Name: "shop", Bootstrap: n.Bootstrap(), Device: "host", Rights: ledger.Full, Options: o,
			Retention: time.Hour * 24 * 30, Cooling: time.Hour * 24 * 7, Trash: time.Hour * 24 * 7,
			KeepKit: func(k local.Kit) error { kit = k; return nil },
		})
		return err
	}
	join := func(o local.Options) error {
		_, err := devices.Claim(t.Context(), m.Home, devices.ClaimOptions{Kit: kit, Name: "shop", Rights: ledger.Full, Device: "host", Enrol: true, Options: o})
		return err
	}
	var copied, beside error
	err := create(beforeEntry(m.Options(), func() {
		copied = os.CopyFS(left, os.DirFS(dir))
		beside = join(m.Options())
	}))
	if err = errors.Join(err, copied, os.WriteFile(filepath.Join(left, "owner-draft"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if !errors.Is(beside, local.ErrExists) {
		t.Errorf("a join beside a running create: %v", beside)
	}
	for _, again := range []func(local.Options) error{join, create} {
		if err := again(m.Options()); !errors.Is(err, local.ErrExists) {
			t.Errorf("over a profile: %v", err)
		}
		if err := errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(left))); err != nil {
			t.Fatal(err)
		}
		if err := again(m.Options()); err != nil {
			t.Fatal(err)
		}
	}
}
