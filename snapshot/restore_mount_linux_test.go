package snapshot

import (
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Delete removes nothing of a disk that is mounted in a restored folder: the backup may have
// left it out, or was made while it was not mounted. One that was backed up by name is a folder
// like any other.
func TestRestoreDeleteMount(t *testing.T) {
	m := newMemStore()
	disk := m.tree(t, m.file(t, "kept", []byte("x")))
	root := m.tree(t, Node{Name: []byte("srv"), Type: Dir, Mode: 0o755, Tree: m.tree(t,
		Node{Name: []byte("empty"), Type: Dir, Mode: 0o755, Tree: m.tree(t)},
		Node{Name: []byte("strays"), Type: Dir, Mode: 0o755, Tree: m.tree(t, Node{Name: []byte("in"), Type: Dir, Mode: 0o755, Tree: disk})},
	)})
	target := t.TempDir()
	for _, at := range []string{target + "/srv/empty", target + "/srv/strays"} {
		if err := os.MkdirAll(at, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := unix.Mount("none", at, "tmpfs", 0, ""); err != nil {
			t.Skip("mount:", err)
		}
		defer unix.Unmount(at, unix.MNT_DETACH)
		putFile(t, at+"/in/photo", "photo")
	}
	putFile(t, target+"/srv/extra", "x")
	for _, c := range []struct {
		paths []string
		gone  int64
	}{
		{[]string{"/srv"}, 1},                // extra
		{[]string{"/srv", "/srv/strays"}, 1}, // the photo there
	} {
		if sum := restore(t, m, root, "", RestoreOptions{Target: target, Delete: true, Paths: c.paths}); sum.Deleted != c.gone {
			t.Errorf("%q: %d were deleted, not %d", c.paths, sum.Deleted, c.gone)
		}
		wantFile(t, target+"/srv/empty/in/photo", "photo")
	}
}

// Nor does it remove anything of a folder of the same disk that is mounted there, whether the
// snapshot has the place or not.
func TestRestoreDeleteBindMount(t *testing.T) {
	m := newMemStore()
	root := m.tree(t, Node{Name: []byte("jail"), Type: Dir, Mode: 0o755, Tree: m.tree(t,
		Node{Name: []byte("home"), Type: Dir, Mode: 0o755, Tree: m.tree(t)})})
	target := t.TempDir()
	elsewhere := t.TempDir()
	putFile(t, elsewhere+"/anna/letter", "letter")
	for _, at := range []string{target + "/jail/home", target + "/jail/extra/home"} {
		if err := os.MkdirAll(at, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := unix.Mount(elsewhere, at, "", unix.MS_BIND, ""); err != nil {
			t.Skip("mount:", err)
		}
		defer unix.Unmount(at, unix.MNT_DETACH)
	}
	putFile(t, target+"/jail/old", "x")
	if sum := restore(t, m, root, "", RestoreOptions{Target: target, Delete: true, Paths: []string{"/jail"}}); sum.Deleted != 1 {
		t.Errorf("%d were deleted, not 1", sum.Deleted)
	}
	wantFile(t, elsewhere+"/anna/letter", "letter")
}

// Names of one file are files of their own on two disks, or on one that knows no such links. Each is
// read by Verify, and replaced if it is not what it seems.
func TestVerifyReadsEveryName(t *testing.T) {
	m := newMemStore()
	first, second := m.file(t, "a", []byte("content")), m.file(t, "b", []byte("content"))
	first.Link, second.Link = [2]int64{1, 7}, [2]int64{1, 7}
	first.MTime, second.MTime = Time{1_600_000_000, 0}, Time{1_600_000_000, 0}
	root := m.tree(t, first, Node{Name: []byte("disk"), Type: Dir, Mode: 0o755, Tree: m.tree(t, second)})
	o := RestoreOptions{Target: t.TempDir(), Verify: true, Check: testCheck, Overwrite: IfChanged}
	at := o.Target + "/disk"
	if err := os.Mkdir(at, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("none", at, "tmpfs", 0, ""); err != nil {
		t.Skip("mount:", err)
	}
	defer unix.Unmount(at, unix.MNT_DETACH)
	restore(t, m, root, "", o)
	putFile(t, at+"/b", "damaged")
	if err := os.Chtimes(at+"/b", time.Time{}, time.Unix(1_600_000_000, 0)); err != nil {
		t.Fatal(err)
	}
	if sum := restore(t, m, root, "", o); sum.Files != 1 {
		t.Errorf("%+v", sum)
	}
	wantFile(t, at+"/b", "content")
}
