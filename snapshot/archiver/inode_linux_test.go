package archiver

import (
	"errors"
	"os"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// Renaming a folder changes no time stamp of its files, and files that were written in one tick of the
// clock have the same ones.
func TestSwappedFolders(t *testing.T) {
	src, m := t.TempDir(), snapshottest.NewMemStore()
	if on, _ := filesys.TraitsOf(src); !on.KeepsInodes() {
		t.Skip("no lasting inode numbers here")
	}
	for try, alike := 0, false; !alike; try++ {
		if try == 100 {
			t.Skip("no two files get the same times here")
		}
		must(t, errors.Join(os.RemoveAll(src+"/a"), os.RemoveAll(src+"/b"), os.Mkdir(src+"/a", 0o700), os.Mkdir(src+"/b", 0o700)))
		must(t, errors.Join(os.WriteFile(src+"/a/key", []byte("one"), 0o600), os.WriteFile(src+"/b/key", []byte("two"), 0o600)))
		a, errA := os.Stat(src + "/a/key")
		b, errB := os.Stat(src + "/b/key")
		must(t, errors.Join(errA, errB))
		var x, y snapshot.Node
		filesys.FillSystem(&x, a)
		filesys.FillSystem(&y, b)
		alike = x.CTime == y.CTime && a.ModTime().Equal(b.ModTime())
	}
	root, _ := archive(t, m, Options{}, src)
	again := func() (skipped int64) {
		o := Options{Unchanged: NewPrevious(m.Source(), root, muchLater()).Unchanged, Counters: new(snapshot.Counters)}
		root, _ = archive(t, m, o, src)
		return o.Counters.Skipped.Load()
	}
	if n := again(); n != 2 {
		t.Errorf("%d files count as unchanged", n)
	}
	for _, want := range [][2]string{{"two", "one"}, {"one", "two"}} { // against nodes that were taken over, and read
		must(t, errors.Join(os.Rename(src+"/a", src+"/c"), os.Rename(src+"/b", src+"/a"), os.Rename(src+"/c", src+"/b")))
		again()
		target := t.TempDir()
		restore(t, m, root, src, restorer.Options{Target: target})
		snapshottest.WantFile(t, target+"/a/key", want[0])
		snapshottest.WantFile(t, target+"/b/key", want[1])
	}
}

// A snapshot without inode numbers still spares the reading.
func TestInodeNotRecorded(t *testing.T) {
	for _, inodes := range [][2]int64{{0, 7}, {7, 0}, {7, 7}} {
		n, old := &snapshot.Node{Type: snapshot.File, Inode: inodes[0]}, &snapshot.Node{Type: snapshot.File, Inode: inodes[1]}
		if !sameSince(n, old, muchLater()) {
			t.Errorf("%v: read again", inodes)
		}
	}
}
