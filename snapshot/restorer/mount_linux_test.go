package restorer

import (
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Delete removes nothing of a disk that is mounted in a restored folder: the backup may have
// left it out, or was made while it was not mounted. One that was backed up by name is a folder
// like any other.
func TestRestoreDeleteMount(t *testing.T) {
	m := snapshottest.NewMemStore()
	disk := m.PutTree(t, m.PutFile(t, "kept", []byte("x")))
	root := m.PutTree(t, snapshot.Node{Name: []byte("srv"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t,
		snapshot.Node{Name: []byte("empty"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t)},
		snapshot.Node{Name: []byte("strays"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, snapshot.Node{Name: []byte("in"), Type: snapshot.Dir, Mode: 0o755, Tree: disk})},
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
		snapshottest.PutFile(t, at+"/in/photo", "photo")
	}
	snapshottest.PutFile(t, target+"/srv/extra", "x")
	for _, c := range []struct {
		paths []string
		gone  int64
	}{
		{[]string{"/srv"}, 1},                // extra
		{[]string{"/srv", "/srv/strays"}, 1}, // the photo there
	} {
		if sum := restore(t, m, root, "", Options{Target: target, Delete: true, Paths: c.paths}); sum.Deleted != c.gone {
			t.Errorf("%q: %d were deleted, not %d", c.paths, sum.Deleted, c.gone)
		}
		snapshottest.WantFile(t, target+"/srv/empty/in/photo", "photo")
	}
}

// Nor does it remove anything of a folder of the same disk that is mounted there, whether the
// snapshot has the place or not.
func TestRestoreDeleteBindMount(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.PutTree(t, snapshot.Node{Name: []byte("jail"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t,
		snapshot.Node{Name: []byte("home"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t)})})
	target := t.TempDir()
	elsewhere := t.TempDir()
	snapshottest.PutFile(t, elsewhere+"/anna/letter", "letter")
	for _, at := range []string{target + "/jail/home", target + "/jail/extra/home"} {
		if err := os.MkdirAll(at, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := unix.Mount(elsewhere, at, "", unix.MS_BIND, ""); err != nil {
			t.Skip("mount:", err)
		}
		defer unix.Unmount(at, unix.MNT_DETACH)
	}
	snapshottest.PutFile(t, target+"/jail/old", "x")
	if sum := restore(t, m, root, "", Options{Target: target, Delete: true, Paths: []string{"/jail"}}); sum.Deleted != 1 {
		t.Errorf("%d were deleted, not 1", sum.Deleted)
	}
	snapshottest.WantFile(t, elsewhere+"/anna/letter", "letter")
}

// Names of one file are files of their own on two disks, or on one that knows no such links. Each is
// read by Verify, and replaced if it is not what it seems.
func TestVerifyReadsEveryName(t *testing.T) {
	m := snapshottest.NewMemStore()
	first, second := m.PutFile(t, "a", []byte("content")), m.PutFile(t, "b", []byte("content"))
	first.Link, second.Link = [2]int64{1, 7}, [2]int64{1, 7}
	first.MTime, second.MTime = snapshot.Time{1_600_000_000, 0}, snapshot.Time{1_600_000_000, 0}
	root := m.PutTree(t, first, snapshot.Node{Name: []byte("disk"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, second)})
	o := Options{Target: t.TempDir(), Verify: true, Check: Check, Overwrite: IfChanged}
	at := o.Target + "/disk"
	if err := os.Mkdir(at, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("none", at, "tmpfs", 0, ""); err != nil {
		t.Skip("mount:", err)
	}
	defer unix.Unmount(at, unix.MNT_DETACH)
	restore(t, m, root, "", o)
	snapshottest.PutFile(t, at+"/b", "damaged")
	if err := os.Chtimes(at+"/b", time.Time{}, time.Unix(1_600_000_000, 0)); err != nil {
		t.Fatal(err)
	}
	if sum := restore(t, m, root, "", o); sum.Files != 1 {
		t.Errorf("%+v", sum)
	}
	snapshottest.WantFile(t, at+"/b", "content")
}
