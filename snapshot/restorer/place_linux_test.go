package restorer

import (
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// aclXattr is an ACL as the kernel keeps it: owner, user 33, group, mask, others.
func aclXattr() []byte {
	acl := []byte{2, 0, 0, 0}
	for _, e := range [][3]uint32{{1, 7, 1<<32 - 1}, {2, 4, 33}, {4, 4, 1<<32 - 1}, {16, 4, 1<<32 - 1}, {32, 0, 1<<32 - 1}} {
		acl = append(acl, byte(e[0]), 0, byte(e[1]), 0, byte(e[2]), byte(e[2]>>8), byte(e[2]>>16), byte(e[2]>>24))
	}
	return acl
}

func xattrNames(t *testing.T, path string) string {
	t.Helper()
	all, err := filesys.PathXattrs(path)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, x := range all {
		names = append(names, string(x.Name))
	}
	return strings.Join(names, " ")
}

// What a folder of the target hands down, and what was set on a file since, is not in the
// backup, and not on what was restored: in files, folders and pipes, written or kept.
func TestRestoreRemovesRights(t *testing.T) {
	m := snapshottest.NewMemStore()
	own := m.PutFile(t, "own", []byte("own"))
	own.Mode, own.Xattrs = 0o640, []snapshot.Xattr{{Name: []byte("user.mine"), Value: []byte("1")}}
	plain := m.PutFile(t, "plain", []byte("plain"))
	plain.Mode = 0o640
	dir := snapshot.Node{Name: []byte("dir"), Type: snapshot.Dir, Mode: 0o750, Tree: m.PutTree(t, plain)}
	root := m.PutTree(t, dir, own, snapshot.Node{Name: []byte("pipe"), Type: snapshot.Fifo, Mode: 0o640}, plain)
	target := t.TempDir()
	if err := unix.Setxattr(target, "system.posix_acl_default", aclXattr(), 0); err != nil {
		t.Skip("no ACLs here:", err)
	}
	for round := range 2 {
		restore(t, m, root, "", Options{Target: target, Overwrite: IfChanged})
		for name, want := range map[string]string{"own": "user.mine", "plain": "", "pipe": "", "dir": "", "dir/plain": ""} {
			if got := xattrNames(t, filepath.Join(target, name)); got != want {
				t.Errorf("round %d: %s has %q", round, name, got)
			}
		}
		if info, err := os.Stat(target + "/plain"); err != nil || info.Mode().Perm() != 0o640 {
			t.Error(info, err)
		}
		for _, name := range []string{"plain", "dir"} { // the next run keeps these files
			if err := unix.Setxattr(filepath.Join(target, name), "user.later", []byte("1"), 0); err != nil {
				t.Fatal(err)
			}
			if err := unix.Setxattr(filepath.Join(target, name), "system.posix_acl_access", aclXattr(), 0); err != nil {
				t.Fatal(err)
			}
		}
	}
	if got := xattrNames(t, target); got != "system.posix_acl_default" {
		t.Errorf("the target itself has %q", got)
	}
}

// Owners go by their names here, by number where there are none, and always if that is wanted.
func TestRestoreOwnersByName(t *testing.T) {
	snapshottest.NeedRoot(t)
	u, err := user.Lookup("nobody")
	if err != nil {
		t.Skip(err)
	}
	m := snapshottest.NewMemStore()
	known, unknown := m.PutFile(t, "known", []byte("1")), m.PutFile(t, "unknown", []byte("2"))
	known.UID, known.User = 4242, "nobody"
	unknown.UID, unknown.User, unknown.GID, unknown.Group = 4243, "nobody-has-this-name", 4244, "nor-this"
	root := m.PutTree(t, known, unknown)
	for _, numeric := range []bool{false, true} {
		target := t.TempDir()
		sum := restore(t, m, root, "", Options{Target: target, NumericIDs: numeric})
		want := map[string]int64{"known": 4242, "unknown": 4243}
		if !numeric {
			want["known"] = int64(newOwner(t, u.Uid))
		}
		for name, uid := range want {
			info, err := os.Stat(filepath.Join(target, name))
			if err != nil {
				t.Fatal(err)
			}
			var n snapshot.Node
			if filesys.FillSystem(&n, info); n.UID != uid {
				t.Errorf("numeric %v: %s belongs to %d, not %d", numeric, name, n.UID, uid)
			}
		}
		if got := strings.Join(sum.Unknown, ", "); (got != "") == numeric || !numeric && got != "group nor-this (4244), user nobody-has-this-name (4243)" {
			t.Errorf("numeric %v: unknown: %q", numeric, got)
		}
	}
}

func newOwner(t *testing.T, uid string) (id int) {
	t.Helper()
	for _, c := range uid {
		id = 10*id + int(c-'0')
	}
	return id
}

// folderState is mode, owner and time of a folder.
func folderState(t *testing.T, path string) [4]int64 {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	var n snapshot.Node
	filesys.FillSystem(&n, info)
	return [4]int64{int64(info.Mode().Perm()), n.UID, n.GID, info.ModTime().UnixNano()}
}

// Folders that are there and only lead to what is restored stay as they are: above what is
// included, above what was backed up, and the target. New ones, and those that are restored
// themselves, get what the backup has.
func TestRestoreLeavesTheWay(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	old := time.Unix(1_600_000_000, 0)
	prepare := func(names ...string) string {
		target := t.TempDir()
		for _, name := range names {
			if err := errors.Join(os.MkdirAll(target+name, 0o700), os.Chmod(target+name, 0o700)); err != nil {
				t.Fatal(err)
			}
		}
		for i := range names {
			if err := os.Chtimes(target+names[len(names)-1-i], old, old); err != nil {
				t.Fatal(err)
			}
		}
		return target
	}
	for name, c := range map[string]struct {
		o    Options
		kept []string
		set  map[string]os.FileMode
	}{
		"include":   {Options{Include: snapshottest.Matcher(t, "/srv/shop/web/index.html"), Overwrite: IfChanged}, []string{"", "/srv", "/srv/shop"}, map[string]os.FileMode{"/srv/shop/web": 0o750}},
		"backed up": {Options{Paths: []string{"/srv/shop"}, Overwrite: IfChanged}, []string{"", "/srv"}, map[string]os.FileMode{"/srv/shop": 0o755, "/srv/shop/web": 0o750}},
		"never":     {Options{Overwrite: Never}, []string{"", "/srv", "/srv/shop"}, map[string]os.FileMode{"/srv/shop/web": 0o750}},
		"all":       {Options{Overwrite: IfChanged}, []string{""}, map[string]os.FileMode{"/srv": 0o711, "/srv/shop": 0o755, "/srv/shop/web": 0o750}},
	} {
		c.o.Target = prepare("", "/srv", "/srv/shop")
		before := map[string][4]int64{}
		for _, path := range c.kept {
			before[path] = folderState(t, c.o.Target+path)
		}
		restore(t, m, root, "", c.o)
		for _, path := range c.kept {
			if got := folderState(t, c.o.Target+path); got != before[path] {
				t.Errorf("%s: %q was %o and is %o", name, path, before[path], got)
			}
		}
		for path, mode := range c.set {
			if got := folderState(t, c.o.Target+path); got[0] != int64(mode) || got[3] > 1e12 {
				t.Errorf("%s: %s is %o", name, path, got)
			}
		}
	}
}

// The target gets what the folder in the backup has if it is made for that, or if it is that
// folder. Any other one stays as it is.
func TestRestoreTopFolder(t *testing.T) {
	dir := t.TempDir()
	src := filepath.Join(dir, "shop")
	snapshottest.PutFile(t, src+"/file", "file")
	if err := errors.Join(os.Chmod(src, 0o751), os.Chtimes(src, time.Unix(5, 0), time.Unix(1_600_000_001, 0))); err != nil {
		t.Fatal(err)
	}
	want := folderState(t, src)
	m := snapshottest.NewMemStore()
	root, _ := archive(t, m, archiver.Options{}, src)
	other := filepath.Join(dir, "other")
	if err := os.Mkdir(other, 0o700); err != nil {
		t.Fatal(err)
	}
	before := folderState(t, other)
	if err := errors.Join(os.Chmod(src, 0o700), os.Remove(src+"/file")); err != nil {
		t.Fatal(err)
	}
	for target, want := range map[string][4]int64{src: want, filepath.Join(dir, "new"): want, other: before} {
		restore(t, m, root, src, Options{Target: target, Paths: []string{src}, Sync: true, Overwrite: IfChanged})
		snapshottest.WantFile(t, target+"/file", "file")
		if got := folderState(t, target); got != want {
			t.Errorf("%s is %o, not %o", target, got, want)
		}
	}
}

// A disk that refuses owners or attributes costs no file, and is told of once for each kind.
func TestRestoreSumsUpMetadata(t *testing.T) {
	m := snapshottest.NewMemStore()
	var nodes []snapshot.Node
	for _, name := range strings.Split("abcdefgh", "") {
		n := m.PutFile(t, name, []byte(name))
		n.Xattrs = []snapshot.Xattr{{Name: []byte("nonsense." + name), Value: []byte("1")}}
		nodes = append(nodes, n)
	}
	target := t.TempDir()
	sum := restore(t, m, m.PutTree(t, nodes...), "", Options{Target: target})
	if sum.Files != 8 || sum.Failed != 0 || len(sum.Unset) != 1 || sum.Unset[0].Count != 8 || sum.Unset[0].What != "extended attributes" {
		t.Errorf("%+v", sum)
	}
}

// A whole system that is restored beside this one keeps its numbers.
func TestRestoreSystemOwners(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root gives files away")
	}
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "table", []byte("x"))
	n.User, n.UID = "daemon", 4242
	root := m.PutTree(t, n)
	for given, want := range map[string]int64{"/": 4242, "/srv": 1} {
		target := t.TempDir()
		restore(t, m, root, "", Options{Target: target, Paths: []string{given}})
		info, err := os.Lstat(target + "/table")
		if err != nil {
			t.Fatal(err)
		}
		var got snapshot.Node
		if filesys.FillSystem(&got, info); got.UID != want {
			t.Errorf("of %s: the owner is %d, not %d", given, got.UID, want)
		}
	}
}
