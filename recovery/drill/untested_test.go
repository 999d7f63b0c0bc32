//go:build slow

package drill

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica/replicatest"
)

// session runs f on the open vault.
func (s *shop) session(t *testing.T, f func(*vault.Session) error) {
	t.Helper()
	v, err := vault.Open(t.Context(), s.Home, "shop", local.Options{})
	must(t, err)
	defer v.Close()
	must(t, f(v))
}

func (s *shop) check(t *testing.T) (failed error) {
	s.session(t, func(v *vault.Session) error {
		_, err := v.Replica.Sync(t.Context())
		_, failed = check.Run(t.Context(), v, check.Options{})
		return err
	})
	return failed
}

// enrol adds a machine that may only append.
func (s *shop) enrol(t *testing.T, name string) *shop {
	other := &shop{tree: t.TempDir(), Drill: Drill{Home: local.Home{Dir: t.TempDir(), Cache: t.TempDir()}}}
	text, _, err := devices.RequestToJoin(other.Home, "shop", name, local.Options{})
	path := filepath.Join(t.TempDir(), "request")
	must(t, errors.Join(err, os.WriteFile(path, text, 0o600)))
	request, err := devices.ReadRequest(path)
	must(t, err)
	s.session(t, func(v *vault.Session) error {
		invite, _, err := v.Registry.AddDevice(t.Context(), s.kit.Entropy, devices.NewDevice{Request: request, Rights: ledger.Append})
		must(t, err)
		_, err = devices.Join(t.Context(), other.Home, devices.JoinOptions{Invite: invite})
		return err
	})
	return other
}

// What a revoked device sealed wrongly fails no drill. What the members have lost of it does.
func TestSnapshotsOfARevokedDevice(t *testing.T) {
	effort.Slow(t)
	s := newShop(t)
	s.backup(t, map[string]string{"orders": "bread"})
	till := s.enrol(t, "till")
	till.backup(t, map[string]string{"sales": "rolls"})
	till.session(t, func(v *vault.Session) error {
		_, err := v.Begin(t.Context())
		must(t, err)
		replicatest.Alter(v.Replica, func(ch *ledger.Charter) { ch.Recipient = v.Replica.Profile.Index.Recipient().String() })
		_, err = backuprun.Run(t.Context(), v, backuprun.Backup{Paths: []string{s.tree}, Program: "test"})
		return err
	})
	s.session(t, func(v *vault.Session) error {
		_, err := v.Registry.RevokeDevice(t.Context(), s.kit.Entropy, "till")
		return err
	})
	out, _ := s.run(t, Plan{Filter: catalog.Filter{Devices: []string{"till"}}}, ledger.DrillPassed)
	lost := out.Snapshots[0].ID()
	must(t, s.check(t)) // fills the cache
	for _, name := range s.net.Names() {
		must(t, s.net.Restart(t.Context(), name)) // moves the entries from the database into files
	}
	for _, name := range s.net.Names() {
		must(t, os.WriteFile(filepath.Join(s.net.NodeDir(name), "volume", "ledger", s.Profile.Vault.Hex(), "entry", lost), []byte("damaged"), 0o600))
	}
	if out, _ = s.run(t, Plan{}, ledger.DrillData); out.Failed != 1 || out.Failures[0].Snapshot != lost {
		t.Errorf("%+v", out.Failures)
	}
	if err := s.check(t); err == nil || !strings.Contains(err.Error(), lost[:8]) {
		t.Errorf("check believes its cache: %v", err)
	}
	if faultOfDevice(catalog.ErrOlderKeys) {
		t.Error("a key that this machine lacks is blamed on the device")
	}
}

func TestEveryNamedHostNeedsASnapshot(t *testing.T) {
	s := newShop(t)
	s.backup(t, map[string]string{"orders": "bread"})
	out, _ := s.run(t, Plan{}, ledger.DrillPassed)
	s.Filter.Hosts = []string{out.Snapshots[0].Info.Host, "no-backup"}
	if _, err := s.Run(t.Context()); !errors.Is(err, catalog.ErrNoSnapshot) || len(s.reported(t).Alarms()) > 0 {
		t.Errorf("a typing error is to be refused without an alarm: %v", err)
	}
	out, _ = s.run(t, Plan{Filter: s.Filter, Every: time.Hour}, ledger.DrillError)
	if st := s.reported(t); out.Files != 1 || len(st.Alarms()) != 1 {
		t.Errorf("%d files; %+v", out.Files, st)
	}
}

// Each value has a snapshot, but not one that the rest of the filter chooses.
func TestNamedSourceIsFilteredOut(t *testing.T) {
	effort.Slow(t)
	s := newShop(t)
	s.backup(t, map[string]string{"orders": "bread"})
	s.enrol(t, "till")
	s.session(t, func(v *vault.Session) error {
		_, err := v.Begin(t.Context())
		for host, tag := range map[string]string{"db1": "dump", "db2": "files"} {
			must(t, err)
			_, err = backuprun.Run(t.Context(), v, backuprun.Backup{Paths: []string{s.tree}, Host: host, Tags: []string{tag}, Program: "test"})
		}
		return err
	})
	hosts, tags := []string{"db1", "db2"}, []string{"dump", "files"}
	for want, f := range map[string]catalog.Filter{
		`--host "db2"`:    {Hosts: hosts, Tags: tags[:1]},
		`--tag "files"`:   {Hosts: hosts[:1], Tags: tags},
		`--device "till"`: {Devices: []string{"machine", "till"}},
	} {
		s.Filter = f
		if _, err := s.Run(t.Context()); !errors.Is(err, catalog.ErrNoSnapshot) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	s.run(t, Plan{Filter: catalog.Filter{Hosts: hosts, Tags: tags}}, ledger.DrillPassed)
}
