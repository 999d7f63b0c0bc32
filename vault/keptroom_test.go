//go:build slow

package vault_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/p2p/shardrpc"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry/compact"
	"holdfast/vault/clienttest"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// shopIn returns an operator's machine with a vault that can delete at once.
func shopIn(t *testing.T, n *testnet.Network, node string, clock *clienttest.Clock) *clienttest.Merchant {
	t.Helper()
	m := clienttest.EmptyMachine(t, n)
	m.Home.Dir, m.Now = n.Home(node), clock.Now
	clienttest.Eventually(t, "the vault has all operators", func() bool {
		_, _, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
			Name: "shop", Bootstrap: n.Bootstrap(), Code: erasure.Code{K: 1, N: 3}, Trash: time.Second, Rights: ledger.Full, Device: "machine",
			Options: m.Options(), KeepKit: func(k local.Kit) error { m.Kit = k; return nil },
		})
		return err == nil
	})
	return m
}

func roomOf(m *clienttest.Merchant) status.Capacity {
	m.T.Helper()
	s := m.Synced()
	defer s.Close()
	st, err := s.Inspector.Status(m.T.Context(), status.StatusSamples)
	if err != nil {
		m.T.Fatal(err)
	}
	return st.Capacity
}

func TestTheRefusedShopDeletesAndCompactsUntilItsBackupsWork(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	clock, dir := &clienttest.Clock{}, t.TempDir()
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 3, Closed: true, Capacity: 64 << 20, Clock: func(string) func() time.Time { return clock.Now }})
	small, large := shopIn(t, n, "node-1", clock), shopIn(t, n, "node-2", clock)
	clienttest.WriteRandom(t, filepath.Join(dir, "books"), 400<<10)
	clienttest.WriteRandom(t, filepath.Join(dir, "film"), 53<<20)
	first := large.Backup(dir)
	if err := os.Remove(filepath.Join(dir, "film")); err != nil {
		t.Fatal(err)
	}
	large.Backup(dir)
	clienttest.Eventually(t, "the large shop is warned", func() bool {
		room := roomOf(large)
		return room.Low() && room.Kept
	})
	if err := backUpRandom(large, "shop", int(roomOf(large).Bytes*8/10)); err != nil {
		t.Fatal(err)
	}
	if err := backUpRandom(small, "shop", 2<<20); err != nil {
		t.Fatal("the small shop:", err)
	}
	if err := backUpRandom(large, "shop", 300<<10); !errors.Is(err, shardrpc.ErrKeptRoom) {
		t.Fatal("the large shop:", err)
	}

	s := large.ReadyToCarry()
	large.Forget(s, large.Owner(), first.ID())
	s.Close()
	clock.Jump(3 * time.Hour) // the first snapshot leaves the trash
	s = large.ReadyToCarry()
	plan, err := compact.New(t.Context(), s, 0.5)
	if err != nil {
		t.Fatal(err)
	}
	old, err := plan.Run(t.Context(), s, backuprun.Backup{})
	if err != nil || len(old) != 1 {
		t.Fatalf("compaction replaces %v: %v", old, err)
	}
	large.Restore(old[0], dir)
	large.Forget(s, large.Owner(), old...)
	s.Close()
	clienttest.Eventually(t, "the space returns", func() bool {
		clock.Jump(24 * time.Hour)
		return !roomOf(large).Low()
	})
	if err := backUpRandom(large, "shop", 4<<20); err != nil {
		t.Error("afterwards:", err)
	}
}
