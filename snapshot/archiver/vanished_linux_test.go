package archiver

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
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
			f, err := filesys.OpenFolder(path)
			must(t, err)
			must(t, os.Remove(path))

			run := newArchiving(nil, Options{})
			v := visit{in: filesys.FolderByPath(dir), name: "spool", parent: run.root}
			d := newPendingDir(run, run.root, snapshot.Node{Name: []byte("spool"), Type: snapshot.Dir})
			want := snapshot.Stats{Vanished: 1}
			if named {
				v.src, d.origin = &sources{name: "spool", path: path, given: true}, &origin{path, info}
				want = snapshot.Stats{Unread: 1}
			}
			if opened {
				run.walkFolder(t.Context(), f, v, d)
			} else {
				run.visitAs(t.Context(), v, info)
			}
			f.Release()
			if got := run.stats(); got != want {
				t.Errorf("opened %v, named %v: %+v", opened, named, got)
			}
		}
	}
}
