//go:build slow

package vault

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/vault/content"
	"holdfast/vault/index"
)

// The temporary index fails after the trees were walked. The check fails too: it has decrypted no chunk.
func TestCheckFailsWithItsIndex(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, tree := newInterrupted(t), t.TempDir()
	must(t, os.WriteFile(filepath.Join(tree, "f"), []byte("content"), 0o600))
	s, err := Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	_, err = s.Backup(t.Context(), Backup{Paths: []string{tree}})
	must(t, err)
	h := s.newHealth()
	x := index.Temporary(s.IndexConfig())
	s.Content.Listed = &content.Listing{Index: x}
	must(t, s.checkTrees(t.Context(), &h))
	must(t, s.checkClaims(t.Context(), 1, &h))
	must(t, x.Close())
	if err := s.checkClaims(t.Context(), 1, &h); err == nil {
		t.Errorf("no error: %+v", h)
	}
}
