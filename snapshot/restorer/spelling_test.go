package restorer

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Delete spares what the disk lists under another spelling than the one that is restored. A hard
// link, made after the folder was listed, stands for a disk that finds both spellings.
func TestDeleteSparesOtherSpellings(t *testing.T) {
	long := strings.Repeat("\u00e9", 200)
	for what, c := range map[string]struct{ own, sought, listed, beside string }{
		"a stable name, decomposed": {long, otherName(long), norm.NFD.String(otherName(long)), "other"},
		"a name that is refused":    {"\u00e9?", otherName("\u00e9?"), norm.NFD.String(otherName("\u00e9?")), "other"},
		"beside a similar name":     {"PHOTOS", "PHOTOS", "Photos", "photos~"},
		"beside one with a space":   {"PHOTOS", "PHOTOS", "Photos", "Photos "},
	} {
		t.Run(what, func(t *testing.T) {
			m, target := snapshottest.NewMemStore(), t.TempDir()
			root := m.PutTree(t, m.PutFile(t, "0", []byte("x")), m.PutFile(t, c.own, []byte("x")))
			for _, name := range []string{c.listed, c.beside, "extra"} {
				snapshottest.PutFile(t, filepath.Join(target, name), "x")
			}
			var gone []string
			restore(t, m, root, "", Options{Target: target, Delete: true, DryRun: true, Progress: func(e snapshot.Event) {
				if e.Action == snapshot.Deleted {
					gone = append(gone, e.Path[1:])
				} else if e.Path == "/0" {
					if err := os.Link(filepath.Join(target, c.listed), filepath.Join(target, c.sought)); err != nil && !os.IsExist(err) {
						t.Error(err)
					}
				}
			}})
			if slices.Contains(gone, c.listed) || !slices.Contains(gone, "extra") {
				t.Errorf("deleted %q; %q is restored", gone, c.listed)
			}
		})
	}
}
