//go:build slow

package vault_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot/restorer"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/vaulttest"
)

// old is a copy of what a release stored, see testdata/version-*.md, on a network
// whose clocks go on from then.
type old struct {
	t   *testing.T
	dir string
	net *testnet.Network
	now func() time.Time
}

func openOld(t *testing.T) old {
	t.Helper()
	return openArchive(t, "version-1.tar.zst", time.Date(2026, 12, 19, 0, 10, 0, 0, time.UTC))
}

func openArchive(t *testing.T, name string, then time.Time) old {
	t.Helper()
	o := old{t: t, dir: t.TempDir()}
	vaulttest.Unpack(t, filepath.Join("testdata", name), o.dir)
	began := time.Now()
	o.now = func() time.Time { return then.Add(time.Since(began)) }
	n, err := testnet.Reopen(t.Context(), testnet.Config{Dir: filepath.Join(o.dir, "net"), Clock: func(string) func() time.Time { return o.now }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	o.net = n
	return o
}

func (o old) options() local.Options {
	return local.Options{Now: o.now, Bootstrap: o.net.Bootstrap(), Warn: func(text string) { o.t.Log("warning:", text) }}
}

// session opens a vault on one of the machines, without its cache.
func (o old) session(machine, name string) *vault.Session {
	o.t.Helper()
	h := local.Home{Dir: filepath.Join(o.dir, machine), Cache: o.t.TempDir()}
	return o.begin(h, name)
}

func (o old) begin(h local.Home, name string) *vault.Session {
	o.t.Helper()
	s, err := vault.Open(o.t.Context(), h, name, o.options())
	if err != nil {
		o.t.Fatal(err)
	}
	o.t.Cleanup(func() { s.Close() })
	if _, err := s.Replica.Sync(o.t.Context()); err != nil {
		o.t.Fatal(err)
	}
	return s
}

// restore brings back all of a snapshot.
func (o old) restore(s *vault.Session, snap catalog.Snapshot) (target string) {
	o.t.Helper()
	v, err := s.Catalog.Read(o.t.Context(), snap, nil)
	if err != nil {
		o.t.Fatal(err)
	}
	defer v.Close()
	target = o.t.TempDir()
	r := restorer.Restorer{Source: v, Options: restorer.Options{Target: target}}
	sum, err := r.Restore(o.t.Context(), snap.Info.Root, string(snap.Info.Paths[0]))
	if err != nil || sum.Failed > 0 {
		o.t.Fatalf("restore %s: %v, %v", snap.ID(), err, sum.Failures)
	}
	return target
}

// wantSource compares the newest snapshot that machine-1 made with its files.
func (o old) wantSource(s *vault.Session) {
	o.t.Helper()
	snap, err := s.Catalog.Resolve(o.t.Context(), "latest", catalog.Filter{Tags: []string{"kept"}})
	if err != nil {
		o.t.Fatal(err)
	}
	if _, err := testnet.Compare(o.t.Context(), filepath.Join(o.dir, "source"), o.restore(s, snap)); err != nil {
		o.t.Error(err)
	}
}

func (o old) kit(name string) local.Kit {
	o.t.Helper()
	f, err := os.Open(filepath.Join(o.dir, name))
	if err != nil {
		o.t.Fatal(err)
	}
	defer f.Close()
	k, err := local.ReadKit(f)
	if err != nil {
		o.t.Fatal(err)
	}
	k.Bootstrap = o.net.Bootstrap()
	return k
}

// TestVersionOne opens what the first released format stored: every snapshot, what is in
// the trash, and from an empty machine; and the vault goes on, through new charters too.
func TestVersionOne(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	o := openOld(t)
	s := o.session("machine-1", "shop")
	snaps, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{})
	if err != nil || len(snaps) != 5 {
		t.Fatalf("%d snapshots, %v", len(snaps), err)
	}
	for _, snap := range snaps {
		o.restore(s, snap)
	}
	o.wantSource(s)

	cleo, err := guardian.ReadKey(filepath.Join(o.dir, "guardians", "cleo.key"))
	if err != nil {
		t.Fatal(err)
	}
	cases, err := s.Requests.Cases(t.Context())
	if err != nil || len(cases) != 1 {
		t.Fatalf("%d requests, %v", len(cases), err)
	}
	if _, err := s.Requests.Undo(t.Context(), cases[0], cleo.Approval); err != nil {
		t.Fatal(err)
	}
	m := clienttest.Merchant{T: t}
	clienttest.Eventually(t, "what was in the trash is there again", func() bool {
		var back bytes.Buffer
		return m.Dump(s, cases[0].Request.Targets[0].Hex(), "/srv/shop/gone.bin", &back) == nil && back.Len() == 20000
	})

	if _, err := s.Charters.Change(t.Context(), o.kit("kit.txt").Entropy, charters.Change{Renew: true}); err != nil {
		t.Fatal(err)
	}
	s.Close()
	for _, machine := range []string{"machine-1", "machine-2"} {
		s := o.session(machine, "shop")
		if _, err := s.Begin(t.Context()); err != nil {
			t.Fatal(err)
		}
		r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{filepath.Join(o.dir, "source")}, Program: "test"})
		if st := r.Snapshot.Stats; machine == "machine-1" && st.Added >= st.Bytes {
			t.Errorf("%d of %d bytes added: nothing that version 1 stored was reused", st.Added, st.Bytes)
		}
		if err != nil || !r.Complete() {
			t.Errorf("%s: backup: %v, complete %v", machine, err, r.Complete())
		}
		s.Close()
	}
}

// TestVersionOneIsRecovered gets the files back from an empty machine, with the words and
// with two guardians.
func TestVersionOneIsRecovered(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	o := openOld(t)
	var given []guardian.Contribution
	for _, name := range []string{"anna.key", "cleo.key"} {
		c, err := guardian.ReadContribution(filepath.Join(o.dir, "guardians", name))
		if err != nil {
			t.Fatal(err)
		}
		given = append(given, c)
	}
	words := o.kit("kit.txt")
	together, err := devices.Recovery{
		Lookup:        lookup.Lookup{Vault: words.Vault, Bootstrap: o.net.Bootstrap(), Options: o.options()},
		Contributions: given,
	}.Kit(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for name, kit := range map[string]local.Kit{"words": words, "guardians": together} {
		dir := t.TempDir()
		h := local.Home{Dir: filepath.Join(dir, "home"), Cache: filepath.Join(dir, "cache")}
		if _, err := devices.Claim(t.Context(), h, devices.ClaimOptions{Kit: kit, Name: name, Bootstrap: o.net.Bootstrap(), Rights: ledger.Read, Device: "empty", Options: o.options()}); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		o.wantSource(o.begin(h, name))
	}
	lone := o.session("machine-1", "lone")
	snaps, err := lone.Catalog.Snapshots(t.Context(), catalog.Filter{})
	if err != nil || len(snaps) != 1 {
		t.Fatalf("%d snapshots of the vault without guardians, %v", len(snaps), err)
	}
	o.restore(lone, snaps[0])
}
