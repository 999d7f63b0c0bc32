//go:build slow

package backuprun

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/testnet"
)

// Holders let go of a draft's shards when its receipts end. Members whose clocks are then set back
// take the receipts for valid, as they do here, where no time passes.
func TestDraftWithoutItsShards(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	signed, _ := m.prepareEntry(t, s, "draft")
	s.Close()
	for _, name := range m.net.Names()[1:] {
		_, err := m.net.Break(t.Context(), testnet.Kill, name)
		must(t, err)
		must(t, filepath.WalkDir(filepath.Join(m.net.NodeDir(name), "volume", "shards"), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			return os.Remove(path)
		}))
		_, err = m.net.Heal(t.Context(), name)
		must(t, err)
	}
	s = m.begin(t)
	if head, _ := s.Replica.History.Head(s.Replica.Device()); head.CID == signed.CID() {
		t.Fatal("a snapshot is final without its shards")
	}
	r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("draft"), Program: "test"})
	if err != nil || r.Final.Link.Entry.Height != 1 {
		t.Errorf("the run after: %v", err)
	}
}
