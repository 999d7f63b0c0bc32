//go:build slow

package vault_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

func claimed(t *testing.T, n *testnet.Network, of *clienttest.Merchant, rights ledger.Rights) *clienttest.Merchant {
	m := clienttest.EmptyMachine(t, n)
	m.Kit = of.Kit
	o := devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: rights, Enrol: rights.CanAppend(), Device: "new", Options: m.Options()}
	if _, err := devices.Claim(t.Context(), m.Home, o); err != nil {
		t.Fatal(err)
	}
	return m
}

// Law: a machine sends little of what it has restored, and whichever other snapshots are deleted then, with those of the
// machines before it, an empty machine restores its newest one.
func TestNewMachinesBuildOnWhatTheyHaveVerified(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	n, tree := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	const files, size = 4, 200 << 10
	var last backuprun.Result
	for i := range files { // each in a segment of its own
		clienttest.WriteRandom(t, filepath.Join(tree, fmt.Sprint(i)), size)
		last = m.Backup(tree)
	}
	for generation := range 2 {
		former := m.Synced()
		former.Close()
		m = claimed(t, n, m, ledger.Full)
		m.Restore(last.ID(), tree)
		if generation == 0 {
			s := m.Synced()
			if _, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, former.Replica.Device().String()); err != nil {
				t.Fatal(err)
			}
			s.Close()
		}
		for night := range 3 {
			most := int64(files * size / 20)
			if night > 0 {
				clienttest.WriteRandom(t, filepath.Join(tree, fmt.Sprint(random.IntN(files))), size)
				most += size
			}
			if night == 2 {
				if err := os.RemoveAll(m.Home.Cache); err != nil {
					t.Fatal(err)
				}
			}
			if last = m.Backup(tree); last.Snapshot.Stats.Added > most || last.Outcome() != backuprun.OutcomeDone {
				t.Fatalf("machine %d, night %d: %s, %d bytes sent", generation, night, last.Outcome(), last.Snapshot.Stats.Added)
			}
			s := m.Synced()
			// After the first machine's first night, only the new snapshot keeps what it has borrowed.
			keepSome := night == 1 || night == 0 && generation > 0
			others := slices.DeleteFunc(clienttest.IDs(t, s), func(id string) bool { return id == last.ID() || keepSome && random.IntN(3) == 0 })
			if len(others) > 0 {
				m.Forget(s, m.Owner(), others...)
			}
			s.Close()
		}
		reader := claimed(t, n, m, ledger.Read)
		reader.Restore(last.ID(), tree)
		if h, err := check.Run(t.Context(), reader.Synced(), check.Options{Trees: true, ReadData: 1}); err != nil || !h.Safe() || h.Missing > 0 || len(h.False) > 0 {
			t.Fatalf("machine %d: %+v, %v", generation, h, err)
		}
	}
}

// What was restored, and is deleted before the first backup, is sent again.
func TestNothingReleasedIsBorrowed(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, tree := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	old := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(tree, "orders"), 200<<10)
	first, m := old.Backup(tree), claimed(t, n, old, ledger.Full)
	m.Restore(first.ID(), tree)
	old.Forget(old.Synced(), old.Owner(), first.ID())
	claimed(t, n, old, ledger.Read).Restore(m.Backup(tree).ID(), tree)
}
