//go:build slow

package vault_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/leaktest"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(leaktest.Run(m))
}

// makeTree writes files of many sizes, folders and links.
func makeTree(t *testing.T, seed uint64) string {
	t.Helper()
	t.Logf("seed %d", seed)
	random := mathrand.New(mathrand.NewPCG(seed, 1))
	dir := t.TempDir()
	for i := range 60 {
		sub := filepath.Join(dir, fmt.Sprintf("d%d", i%7), fmt.Sprintf("e%d", i%3))
		if err := os.MkdirAll(sub, 0o755); err != nil {
			t.Fatal(err)
		}
		size := random.IntN(1 << uint(random.IntN(21)+1))
		p := make([]byte, size)
		if i%2 == 0 {
			rand.Read(p)
		} else {
			for j := range p {
				p[j] = "holdfast "[j%9]
			}
		}
		if err := os.WriteFile(filepath.Join(sub, fmt.Sprintf("f%d", i)), p, 0o640); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("d1/e1", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "empty"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestFirstLight is the main job: back up, lose n-k operators and the machine,
// recover with the kit on an empty one, and get every byte back.
func TestFirstLight(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	n := clienttest.NewNetwork(t, 8, 8)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 1)
	r := m.Backup(tree)
	if !r.Complete() || r.Durability.K != 4 || r.Durability.N != 8 || r.Durability.Operators != 8 || r.Durability.MinShards != 8 {
		t.Fatalf("not complete: %+v, acks %d", r.Durability, r.Final.Acks)
	}
	if st := m.Restore("latest", tree); st.Freshness != ledger.FreshProven {
		t.Errorf("all members answer, and the head is %v", st.Freshness)
	}

	for _, name := range []string{"node-1", "node-2"} {
		if _, err := n.Break(t.Context(), testnet.Wipe, name); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"node-3", "node-4"} {
		if _, err := n.Break(t.Context(), testnet.Kill, name); err != nil {
			t.Fatal(err)
		}
	}
	empty := clienttest.EmptyMachine(t, n)
	got, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "empty", Options: empty.Options()})
	if err != nil {
		t.Fatal(err)
	}
	if got.Standing.Freshness != ledger.FreshUnlessHidden || got.Standing.Answers != 4 {
		t.Errorf("4 of 8 members answer: %v", got.Standing)
	}
	if st := empty.Restore("latest", tree); st.Freshness != ledger.FreshUnlessHidden {
		t.Errorf("4 of 8 members answer, and the head is %v", st.Freshness)
	}
	if _, err := empty.Open().Begin(t.Context()); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("a recovered machine begins to write: %v", err)
	}
}

// TestWordsAlone finds the vault by the owner's key, and tells wrong words from a
// missing vault.
func TestWordsAlone(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	m.Backup(makeTree(t, 2))
	words := local.Kit{Entropy: m.Kit.Entropy}
	empty := clienttest.EmptyMachine(t, n)
	got, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: words, Name: "shop", Bootstrap: n.Bootstrap()[3:], Rights: ledger.Read, Device: "x", Options: empty.Options()})
	if err != nil || got.Profile.Vault != m.Kit.Vault {
		t.Fatalf("words alone: %v", err)
	}
	wrong := m.Kit
	wrong.Entropy[0] ^= 1
	if _, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: wrong, Name: "wrong", Rights: ledger.Read, Options: empty.Options()}); !errors.Is(err, lookup.ErrWrongWords) {
		t.Errorf("wrong words with the vault's ID: %v", err)
	}
	alone := local.Kit{Entropy: wrong.Entropy}
	if _, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: alone, Name: "wrong", Bootstrap: n.Bootstrap()[:1], Rights: ledger.Read, Options: empty.Options()}); !errors.Is(err, local.ErrNoVault) {
		t.Errorf("wrong words alone: %v", err)
	}
	missing := m.Kit
	missing.Vault = ident.SumDagCBOR([]byte("no such charter"))
	if _, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: missing, Name: "wrong", Rights: ledger.Read, Options: empty.Options()}); !errors.Is(err, local.ErrNoVault) || !strings.Contains(err.Error(), m.Kit.Vault.String()) {
		t.Errorf("a vault that is not there: %v", err)
	}
	names, err := empty.Home.Names()
	if err != nil || len(names) != 1 {
		t.Errorf("failed claims left profiles behind: %v, %v", names, err)
	}
}

// TestSecondBackup stores only what is new, and keeps the first snapshot whole.
func TestSecondBackup(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 3)
	first := m.Backup(tree)
	d1, err := os.Stat(filepath.Join(tree, "d1"))
	if err != nil {
		t.Fatal(err)
	}
	extra := make([]byte, 100_000)
	rand.Read(extra)
	if err := os.WriteFile(filepath.Join(tree, "d1", "new"), extra, 0o600); err != nil {
		t.Fatal(err)
	}
	second := m.Backup(tree)
	if added := second.Snapshot.Stats.Added; added < 100_000 || added > 200_000 {
		t.Errorf("%d bytes were stored for 100,000 new ones", added)
	}
	m.Restore("latest", tree)
	if err := os.RemoveAll(m.Home.Cache); err != nil {
		t.Fatal(err)
	}
	m.Restore(first.ID()[:8], takeBack(t, tree, d1.ModTime()))
	third := m.Backup(tree)
	if added := third.Snapshot.Stats.Added; added > 50_000 {
		t.Errorf("%d bytes were stored again after the cache was lost", added)
	}
}

// takeBack takes back what TestSecondBackup added.
func takeBack(t *testing.T, tree string, changed time.Time) string {
	t.Helper()
	if err := os.Remove(filepath.Join(tree, "d1", "new")); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(filepath.Join(tree, "d1"), changed, changed); err != nil {
		t.Fatal(err)
	}
	return tree
}

// TestStreamAndObject covers what comes from standard input.
func TestStreamAndObject(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	data := make([]byte, 5<<20+123)
	rand.Read(data)
	s := m.Open()
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "dump.sql", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	o, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "x", Stream: bytes.NewReader(data), Object: true, Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	if o.Snapshot.Object != ident.SumRaw(data) {
		t.Errorf("the object's CID is %v, not that of its plaintext", o.Snapshot.Object)
	}
	if o.Snapshot.Stats.Added > 100_000 {
		t.Errorf("%d bytes of known data were stored again", o.Snapshot.Stats.Added)
	}
	snap, err := s.Catalog.Resolve(t.Context(), r.ID(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := s.Catalog.Read(t.Context(), snap, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	var back bytes.Buffer
	if err := snapshot.Dump(t.Context(), v, snap.Info.Root, "/dump.sql", &back); err != nil || !bytes.Equal(back.Bytes(), data) {
		t.Errorf("the stream did not come back: %d bytes, %v", back.Len(), err)
	}
	found, err := s.Catalog.FindObject(t.Context(), o.Snapshot.Object)
	if err != nil {
		t.Fatal(err)
	}
	ov, err := s.Catalog.Read(t.Context(), found, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer ov.Close()
	back.Reset()
	if err := ov.WriteObject(t.Context(), o.Snapshot.Object, &back); err != nil || !bytes.Equal(back.Bytes(), data) {
		t.Errorf("the object did not come back: %v", err)
	}
	if _, err := s.Catalog.FindObject(t.Context(), ident.SumRaw([]byte("other"))); !errors.Is(err, catalog.ErrNoSnapshot) {
		t.Errorf("an object that is not there: %v", err)
	}
}

// failing is a stream that breaks.
type failing struct{ n int }

func (f *failing) Read(p []byte) (int, error) {
	if f.n -= len(p); f.n < 0 {
		return 0, io.ErrUnexpectedEOF
	}
	return len(p), nil
}

// TestBrokenStream makes no snapshot, and the next run is as if nothing had been.
func TestBrokenStream(t *testing.T) {
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	s := m.Open()
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "x", Stream: &failing{3 << 20}, Program: "test"}); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a broken stream: %v", err)
	}
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{Objects: true}); err != nil || len(all) != 0 {
		t.Errorf("%d snapshots after a broken stream, %v", len(all), err)
	}
	if _, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "x", Stream: strings.NewReader("whole"), Program: "test"}); err != nil {
		t.Errorf("the next run: %v", err)
	}
}

// TestCheckAndStatus count what is there, and what is not.
func TestCheckAndStatus(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	h := checkAfterDamage(t)
	// In one of some hundred runs the node mends a corrupt shard before the check has read it.
	for try := 0; try < 2 && len(h.Bad) < 2*h.Segments; try++ {
		t.Logf("%d bad shards in %d segments; again", len(h.Bad), h.Segments)
		h = checkAfterDamage(t)
	}
	if h.Margin != 0 || h.Operators != 0 || h.Worst != 2 || len(h.Bad) != 2*h.Segments {
		t.Errorf("two of four are bad: margin %d, operators %d, worst %d, %d bad of %d segments: %v", h.Margin, h.Operators, h.Worst, len(h.Bad), h.Segments, h.Bad)
	}
}

// checkAfterDamage checks a healthy vault, and again after one of its four nodes was corrupted and one wiped.
func checkAfterDamage(t *testing.T) check.Health {
	// Stewards are held back. No setting does that to a node that mends its own shards.
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 4, Node: func(_ string, c *nodeconfig.Config) { c.RepairRate = 1 }})
	m := clienttest.CreateVault(t, n)
	m.Backup(makeTree(t, 4))
	s := m.Open()
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	h, err := check.Run(t.Context(), s, check.Options{ReadData: 1, Trees: true})
	if err != nil {
		t.Fatal(err)
	}
	if !h.Safe() || h.Present != h.Shards || h.Margin != 2 || h.Operators != 2 || h.Missing != 0 || h.Chunks == 0 || h.Read == 0 || h.Snapshots != 1 {
		t.Errorf("a healthy vault: %+v", h)
	}
	if _, err := n.Break(t.Context(), testnet.Corrupt, "node-2"); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Break(t.Context(), testnet.Wipe, "node-3"); err != nil {
		t.Fatal(err)
	}
	h, err = check.Run(t.Context(), s, check.Options{ReadData: 1})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// TestTooFewNodes refuses before anything is read, and says how many are missing.
func TestTooFewNodes(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	for _, name := range []string{"node-1", "node-2"} {
		if _, err := n.Break(t.Context(), testnet.Kill, name); err != nil {
			t.Fatal(err)
		}
	}
	s := m.Open()
	_, err := s.Begin(t.Context())
	if err == nil {
		_, err = backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{makeTree(t, 5)}, Program: "test"})
	}
	if !errors.Is(err, poll.ErrTooFewNodes) || !strings.HasSuffix(err.Error(), "store data: 1") {
		t.Errorf("2 of 4 nodes: %v", err)
	}
	if _, err := n.Break(t.Context(), testnet.Kill, "node-3"); err != nil {
		t.Fatal(err)
	}
	_, _, err = vault.Create(t.Context(), m.Home, vault.CreateOptions{
		Name: "other", Bootstrap: n.Bootstrap(), Rights: ledger.Full,
		KeepKit: func(local.Kit) error { t.Error("a kit for a vault that cannot be"); return nil },
	})
	if !errors.Is(err, poll.ErrTooFewNodes) {
		t.Errorf("a vault on one operator: %v", err)
	}
}

// TestThinVault: with fewer operators than shards nobody holds more than n-k.
func TestThinVault(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 3, 3)
	m := clienttest.EmptyMachine(t, n)
	_, plan, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Code: mustCode(t, "4/8"), Rights: ledger.Full, Device: "x", Options: m.Options(),
		KeepKit: func(k local.Kit) error { m.Kit = k; return nil },
	})
	if err != nil || !plan.Thin {
		t.Fatalf("thin: %v, %v", plan.Thin, err)
	}
	tree := makeTree(t, 7)
	r := m.Backup(tree)
	if !r.Complete() || r.Durability.Operators != 3 {
		t.Errorf("durability: %+v", r.Durability)
	}
	if _, err := n.Break(t.Context(), testnet.Kill, "node-2"); err != nil {
		t.Fatal(err)
	}
	m.Restore("latest", tree)
}

// TestAppendDevice may add and not read.
func TestAppendDevice(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	host := clienttest.EmptyMachine(t, n)
	if _, err := devices.Claim(t.Context(), host.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Append, Device: "web-01", Enrol: true, Options: host.Options()}); err != nil {
		t.Fatal(err)
	}
	tree := makeTree(t, 6)
	first := host.Backup(tree)
	if err := os.RemoveAll(host.Home.Cache); err != nil {
		t.Fatal(err)
	}
	if again := host.Backup(tree); again.Snapshot.Stats.Added > 50_000 {
		t.Errorf("%d bytes were stored again after the append device lost its cache", again.Snapshot.Stats.Added)
	}
	s := host.Open()
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{})
	if err != nil || len(all) != 2 || all[0].Open {
		t.Fatalf("an append device sees %d snapshots: %v", len(all), err)
	}
	if _, err := s.Catalog.Read(t.Context(), all[0], nil); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("an append device reads: %v", err)
	}
	m.Restore(first.ID(), tree)
	owner := m.Open()
	if _, err := owner.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if devices := owner.Replica.History.Devices(); len(devices) != 2 {
		t.Errorf("devices: %+v", devices)
	}
}

func mustCode(t *testing.T, text string) erasure.Code {
	t.Helper()
	c, err := erasure.ParseCode(text)
	if err != nil {
		t.Fatal(err)
	}
	return c
}
