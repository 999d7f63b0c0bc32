package snapshot

import (
	"os"
	"path/filepath"
	"testing"
)

// A folder that is removed before it is opened, or before it is listed, has vanished. If it was
// named, it is unread.
func TestFolderGoesBeforeItIsListed(t *testing.T) {
	for _, opened := range []bool{false, true} {
		for _, named := range []bool{false, true} {
			dir := t.TempDir()
			path := filepath.Join(dir, "spool")
			must(t, os.Mkdir(path, 0o700))
			info, err := os.Stat(path)
			must(t, err)
			f, err := openFolder(path)
			must(t, err)
			must(t, os.Remove(path))

			run := newArchiving(nil, ArchiveOptions{})
			v := visit{in: folderByPath(dir), name: "spool", parent: run.root}
			d := newPendingDir(run, run.root, Node{Name: []byte("spool"), Type: Dir})
			want := Stats{Vanished: 1}
			if named {
				v.src, d.origin = &sources{name: "spool", path: path, given: true}, &origin{path, info}
				want = Stats{Unread: 1}
			}
			if opened {
				run.walkFolder(t.Context(), f, v, d)
			} else {
				run.visitAs(t.Context(), v, info)
			}
			f.release()
			if got := run.stats(); got != want {
				t.Errorf("opened %v, named %v: %+v", opened, named, got)
			}
		}
	}
}
