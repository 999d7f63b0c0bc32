package restorer

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

// A file of mode 0644 may be private by a folder above it alone. Never closes that folder before it
// restores the file, and leaves alone those in which it restores nothing.
func TestNeverExposesNothing(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no modes here")
	}
	for _, c := range []struct {
		lost        string
		sub         bool
		found, want os.FileMode
	}{
		{"mail/letter", false, 0o755, 0o700},
		{"mail/letter", true, 0o755, 0o700},
		{"mail", false, 0o755, 0o700},
		{"mail/letter", false, 0o555, 0o500},
		{"nothing", false, 0o755, 0o755},
		{"nothing", true, 0o755, 0o755},
	} {
		top, m := t.TempDir(), snapshottest.NewMemStore()
		home := filepath.Join(top, "anna")
		snapshottest.PutFile(t, home+"/mail/letter", "private")
		must(t, os.Chmod(home, 0o700))
		root, _ := archive(t, m, archiver.Options{}, home)
		must(t, os.RemoveAll(filepath.Join(home, c.lost)))
		must(t, os.Chmod(home, c.found))
		mode := func() os.FileMode {
			info, err := os.Stat(home)
			must(t, err)
			return info.Mode().Perm()
		}
		o := Options{Target: top, Paths: []string{home}, Overwrite: Never, Progress: func(e snapshot.Event) {
			if e.Action == snapshot.Started && mode()&0o077 != 0 {
				t.Errorf("%+v: %s is written into an open folder", c, e.Path)
			}
		}}
		if c.sub {
			o.Target = home
		}
		restore(t, m, root, o.Target, o)
		snapshottest.WantFile(t, home+"/mail/letter", "private")
		if mode() != c.want {
			t.Errorf("%+v: the folder has mode %o", c, mode())
		}
		must(t, os.Chmod(home, 0o700))
	}
}

func TestNeverVerifiesWhatSeemsTheSame(t *testing.T) {
	m := snapshottest.NewMemStore()
	o := Options{Target: t.TempDir(), Overwrite: Never, Verify: true, Check: Check}
	restore(t, m, m.PutTree(t, m.PutFile(t, "a", []byte("monday")), m.PutFile(t, "b", []byte("monday"))), "", o)
	kept := ""
	o.Progress = func(e snapshot.Event) {
		if e.Kept {
			kept += e.Path
		}
	}
	restore(t, m, m.PutTree(t, m.PutFile(t, "a", []byte("monday")), m.PutFile(t, "b", []byte("friday"))), "", o)
	if kept != "/b" {
		t.Errorf("said to differ: %q", kept)
	}
	snapshottest.WantFile(t, filepath.Join(o.Target, "b"), "monday")
}

func TestNeverClosesAFolderToAnotherGroup(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root restores every group")
	}
	m := snapshottest.NewMemStore()
	for gid, want := range map[int]os.FileMode{4242: 0o771, 4243: 0o711} {
		o := Options{Target: t.TempDir(), Overwrite: Never}
		dir := filepath.Join(o.Target, "staff")
		must(t, errors.Join(os.Mkdir(dir, 0o700), os.Chown(dir, 0, gid), os.Chmod(dir, 0o775)))
		staff := snapshot.Node{Name: []byte("staff"), Type: snapshot.Dir, Mode: 0o771, GID: 4242, Tree: m.PutTree(t, m.PutFile(t, "pay", []byte("1")))}
		restore(t, m, m.PutTree(t, staff), "", o)
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != want {
			t.Errorf("group %d: %v %v", gid, info, err)
		}
	}
}
