//go:build slow

package vault_test

import (
	"io"
	"path/filepath"
	"testing"

	"holdfast/snapshot"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
)

// Directories that were read once are listed from the cache. That hides no loss from a read or a check.
func TestKeptDirectoriesHideNoLoss(t *testing.T) {
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m, file := clienttest.CreateVault(t, n), filepath.Join(dir, "file")
	clienttest.WriteRandom(t, file, 100)
	id := m.Backup(dir).ID()
	m.Restore(id, dir)
	clienttest.RemoveShards(t, n, []string{"node-1", "node-2", "node-3", "node-4"})

	s := m.Synced()
	v := clienttest.ReadNamed(t, s, id)
	defer v.Close()
	if _, err := snapshot.Find(t.Context(), v, v.Snapshot.Info.Root, file); err != nil {
		t.Errorf("the directories were not kept: %v", err)
	}
	if err := m.Dump(s, id, file, io.Discard); err == nil {
		t.Error("a file was read that no holder has")
	}
	if h, err := check.Run(t.Context(), s, check.Options{Trees: true}); len(h.Broken) != 1 || h.Chunks != 0 {
		t.Errorf("check has looked up %d chunks, and cannot walk %q (%v)", h.Chunks, h.Broken, err)
	}
}
