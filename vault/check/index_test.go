//go:build slow

package check

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/content"
	"holdfast/vault/index"
)

// The temporary index fails after the trees were walked. The check fails too: it has decrypted no chunk.
func TestCheckFailsWithItsIndex(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, tree := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4)), t.TempDir()
	must(t, os.WriteFile(filepath.Join(tree, "f"), []byte("content"), 0o600))
	s := m.Open()
	defer s.Close()
	_, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{tree}})
	must(t, err)
	h := newHealth(s)
	x := index.Temporary(s.Replica.IndexConfig())
	s.Content.Listed = &content.Listing{Index: x}
	must(t, checkTrees(t.Context(), s, &h))
	must(t, checkClaims(t.Context(), s, Options{ReadData: 1}, &h))
	must(t, x.Close())
	if err := checkClaims(t.Context(), s, Options{ReadData: 1}, &h); err == nil {
		t.Errorf("no error: %+v", h)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
