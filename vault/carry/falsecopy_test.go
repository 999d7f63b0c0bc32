//go:build slow

package carry_test

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/snapshot"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
)

// A stolen device can call any tree a compaction, which raises no count of rewrites.
func TestCopyOfOtherFilesIsNoCopyOfTheOriginal(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m := clienttest.CreateVault(t, n)
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	first, second := m.Backup(dir).ID(), m.Backup(dir).ID()
	archive := clienttest.CreateVault(t, n)
	from, to := m.ReadyToCarry(), archive.ReadyToCarry()
	defer from.Close()
	defer to.Close()
	expect := func(what string, want [3]int, refs ...string) {
		t.Helper()
		if got := runCopy(t, from, to, carry.Selection{Refs: refs}); got != want {
			t.Errorf("%s: copied, present, skipped: %v, want %v", what, got, want)
		}
	}
	honest, lie := clienttest.CarryNamed(t, from, first, snapshot.Compacted, ""), clienttest.CarryNamed(t, from, second, snapshot.Compacted, "orders")
	expect("the replacements", [3]int{2, 0, 0}, honest, lie)
	expect("the original of the true one", [3]int{0, 1, 0}, first)
	expect("the original of the false one", [3]int{0, 0, 1}, second)

	archive.RequestDeletion(to, catalog.Latest)
	compacted := clienttest.CarryNamed(t, to, catalog.Latest, snapshot.Compacted, "")
	expect("its copy compacted", [3]int{0, 0, 1}, second)
	archive.RequestDeletion(to, compacted)
	expect("its copies forgotten", [3]int{1, 0, 0}, second)
	expect("again", [3]int{0, 1, 0}, second)
}
