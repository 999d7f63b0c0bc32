//go:build slow

package compact_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry/compact"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/object"
)

func planCompaction(t *testing.T, s *vault.Session) *compact.Plan {
	t.Helper()
	plan, err := compact.New(t.Context(), s, 0.5)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// shardFileBytes counts the nodes' shards, in the trash or not, without the databases' logs.
func shardFileBytes(n *testnet.Network) (total int64) {
	for _, name := range n.Names() {
		filepath.Walk(n.NodeDir(name), func(path string, info os.FileInfo, err error) error {
			path = filepath.ToSlash(path)
			if err == nil && !info.IsDir() && (strings.Contains(path, "/shards/") || strings.Contains(path, "/trash/")) {
				total += info.Size()
			}
			return nil
		})
	}
	return total
}

// leaveSparse leaves a segment of 5 MiB, of which a snapshot and an object need 1 MiB, beside a full one.
// It returns the object, and a small file of that segment which nothing needs.
func leaveSparse(m *clienttest.Merchant, dir string) (put backuprun.Result, dead []byte) {
	t := m.T
	for i := range 8 {
		clienttest.WriteRandom(t, filepath.Join(dir, fmt.Sprint(i)), 128<<10)
	}
	clienttest.WriteRandom(t, filepath.Join(dir, "4.large"), 4<<20)
	dead = []byte("deleted, and back later")
	if err := os.WriteFile(filepath.Join(dir, "dead"), dead, 0o600); err != nil {
		t.Fatal(err)
	}
	first := m.Backup(dir)
	live, err := os.ReadFile(filepath.Join(dir, "0"))
	if err := errors.Join(err, os.Remove(filepath.Join(dir, "4.large")), os.Remove(filepath.Join(dir, "dead"))); err != nil {
		t.Fatal(err)
	}
	clienttest.WriteRandom(t, filepath.Join(dir, "elsewhere"), 2<<20)
	m.Backup(dir)
	s := m.ReadyToCarry()
	defer s.Close()
	if put, err = backuprun.Run(t.Context(), s, backuprun.Backup{Name: "object", Stream: bytes.NewReader(live), Object: true}); err != nil {
		t.Fatal(err)
	}
	m.Forget(s, m.Owner(), first.ID())
	return put, dead
}

func TestCompactFreesWhatItPromises(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, clock := clienttest.NewNetworkWithClock(t, 4)
	dir, later, ctx := t.TempDir(), t.TempDir(), t.Context()
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Options.Now, c.Trash = clock.Now, time.Second })
	m.Now = clock.Now
	put, dead := leaveSparse(m, dir)
	other := m.Joined("other", devices.NewDevice{Rights: ledger.Full})
	s, afar, before := m.Synced(), planCompaction(t, other.Synced()), shardFileBytes(n)
	plan := planCompaction(t, s)
	if same, none := plan.GainWith(t.Context(), s, 0.5), plan.GainWith(t.Context(), s, 1); same != plan.Gain || none.Segments > 0 {
		t.Errorf("the plan gains %+v; with the same limit %+v, and with the highest %+v", plan.Gain, same, none)
	}
	if s.Close(); plan.Snapshots != 2 || plan.Freed() < 8<<20 || len(afar.Steps) != 0 || len(afar.Others) != 1 || afar.Others[0].Gain != plan.Gain {
		t.Fatalf("%+v; from another device %+v", plan.Gain, afar.Others)
	}
	m.Backup(dir) // between plan and run
	s = m.ReadyToCarry()
	var count object.Counters
	old, err := plan.Run(ctx, s, backuprun.Backup{Count: &count})
	about := func(got, want int64) bool { return got > want*9/10 && got < want*11/10 }
	if s.Close(); err != nil || len(old) != 3 || !about(count.Restored.Load(), plan.Read) || !about(count.Placed.Load(), plan.Send) {
		t.Fatalf("%v, %+v: read %d, sent %d, %v", old, plan.Gain, count.Restored.Load(), count.Placed.Load(), err)
	}

	// While the request would wait, the cache is lost and a deleted file comes back.
	if err := errors.Join(os.RemoveAll(m.Home.Cache), os.WriteFile(filepath.Join(later, "dead"), dead, 0o600)); err != nil {
		t.Fatal(err)
	}
	clock.Jump(3 * time.Hour) // the first snapshot leaves the trash
	m.Restore("latest", dir)
	if r := m.Backup(dir, later); r.Snapshot.Stats.Added > 1<<16 {
		t.Errorf("a later backup stores %d bytes", r.Snapshot.Stats.Added)
	}
	s = m.ReadyToCarry()
	again := planCompaction(t, s)
	if old, err = again.Run(ctx, s, backuprun.Backup{}); err != nil || len(old) != 3 || again.Snapshots != 0 {
		t.Fatalf("repeated: %+v, %v, %v", again.Gain, old, err)
	}
	m.Forget(s, m.Owner(), old...)
	if left, err := again.Pending(ctx, s); err != nil || left.Bytes > 0 {
		t.Fatalf("not released: %+v, %v", left, err)
	}
	s.Close()
	clienttest.Eventually(t, "the nodes hold less, as promised", func() bool { return about(before-shardFileBytes(n), plan.Freed()) })

	if err := os.RemoveAll(m.Home.Cache); err != nil {
		t.Fatal(err)
	}
	s = m.Synced()
	found, err := s.Catalog.FindObject(ctx, put.Snapshot.Object)
	var got bytes.Buffer
	if err != nil || m.Dump(s, found.ID(), "/object", &got) != nil || got.Len() != 128<<10 {
		t.Errorf("the object has %d bytes: %v", got.Len(), err)
	}
	for _, id := range clienttest.IDs(t, s) {
		if id != found.ID() {
			m.Restore(id, dir)
		}
	}
	if h, err := check.Run(ctx, s, check.Options{Trees: true}); err != nil || !h.Safe() || h.Snapshots != 4 || len(planCompaction(t, s).Steps) > 0 {
		t.Errorf("afterwards: %+v, %v", h, err)
	}
}
