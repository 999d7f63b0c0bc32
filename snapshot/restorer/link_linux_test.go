package restorer

import (
	"archive/tar"
	"bytes"
	"os"
	"syscall"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Equal numbers and content do not make one file: shares repeat inode numbers, and disks reuse them
// during a backup. No name may get the permissions of another.
func TestLinkedNamesKeepTheirPermissions(t *testing.T) {
	for what, change := range map[string]func(*snapshot.Node){
		"mode":       func(n *snapshot.Node) { n.Mode = 0o600 },
		"owner":      func(n *snapshot.Node) { n.UID = 4242 },
		"group":      func(n *snapshot.Node) { n.GID = 4242 },
		"attributes": func(n *snapshot.Node) { n.Xattrs = []snapshot.Xattr{{Name: []byte("user.a"), Value: []byte("b")}} },
	} {
		m, target := snapshottest.NewMemStore(), t.TempDir()
		a := m.PutFile(t, "a", []byte("key"))
		a.Link = [2]int64{1, 1}
		b := a
		change(&b)
		c := b
		b.Name, c.Name = []byte("b"), []byte("c")
		root := m.PutTree(t, a, b, c)
		restore(t, m, root, "", Options{Target: target})
		at := func(name string) os.FileInfo {
			info, err := os.Stat(target + name)
			must(t, err)
			return info
		}
		if os.SameFile(at("/a"), at("/b")) || !os.SameFile(at("/b"), at("/c")) || snapshot.ModeBits(at("/b").Mode()) != b.Mode {
			t.Errorf("another %s: the wrong names are joined; b has mode %v", what, at("/b").Mode())
		}
		var out bytes.Buffer
		must(t, snapshot.Tar(t.Context(), m.Source(), root, "/", &out))
		r := tar.NewReader(&out)
		for _, want := range []string{"", "", "b"} {
			h, err := r.Next()
			must(t, err)
			if h.Linkname != want {
				t.Errorf("another %s: tar links %s to %q", what, h.Name, h.Linkname)
			}
		}
	}
}

// A name that shares its inode number with a restored file may still hold other data.
func TestFoundLinkWithOtherData(t *testing.T) {
	m := snapshottest.NewMemStore()
	live, old := m.PutFile(t, "live", []byte("monday")), m.PutFile(t, "old", []byte("monday"))
	live.Link, old.Link = [2]int64{1, 1}, [2]int64{1, 1}
	root := m.PutTree(t, live, old)
	o := Options{Target: t.TempDir(), Overwrite: IfChanged}
	restore(t, m, root, "", o)
	if sum := restore(t, m, root, "", o); sum.Skipped != 2 {
		t.Errorf("a second run skips %d names", sum.Skipped)
	}
	o.Early = NewEarly()
	earlyPass(t, m, root, o, "live")
	must(t, os.WriteFile(o.Target+"/live", []byte("friday"), 0o644))
	restore(t, m, root, "", o)
	snapshottest.WantFile(t, o.Target+"/live", "friday")
	snapshottest.WantFile(t, o.Target+"/old", "monday")
}

// A share gives two files one inode number.
func TestOneFileNeedsMoreThanANumber(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, dir+"/a", "a")
	must(t, os.Link(dir+"/a", dir+"/b"))
	for what, change := range map[string]func(a, b *syscall.Stat_t){
		"nothing":    func(_, _ *syscall.Stat_t) {},
		"link count": func(a, b *syscall.Stat_t) { a.Nlink, b.Nlink = 1, 1 },
		"ctime":      func(_, b *syscall.Stat_t) { b.Ctim.Sec++ },
		"owner":      func(_, b *syscall.Stat_t) { b.Uid++ },
	} {
		a, err := os.Lstat(dir + "/a")
		must(t, err)
		b, err := os.Lstat(dir + "/b")
		must(t, err)
		change(a.Sys().(*syscall.Stat_t), b.Sys().(*syscall.Stat_t))
		if got := oneFile(a, b); got != (what == "nothing") {
			t.Errorf("%s changed: %v", what, got)
		}
	}
}
