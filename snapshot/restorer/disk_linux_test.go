package restorer

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// mountImage makes a small file system in a file and mounts it; mkfs is the command that
// makes it, without the file's name. The test is skipped where that cannot be done.
func mountImage(t *testing.T, mkfs ...string) string {
	t.Helper()
	snapshottest.NeedRoot(t)
	dir := t.TempDir()
	image, at := filepath.Join(dir, "image"), filepath.Join(dir, "disk")
	if err := os.WriteFile(image, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Truncate(image, 12<<20), os.Mkdir(at, 0o755)); err != nil {
		t.Fatal(err)
	}
	run := func(args ...string) string {
		out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
		if err != nil {
			t.Skipf("%s: %v %s", strings.Join(args, " "), err, out)
		}
		return strings.TrimSpace(string(out))
	}
	run(append(slices.Clone(mkfs), image)...)
	err := exec.Command("mount", "-o", "loop", image, at).Run()
	switch {
	case err == nil:
	case mkfs[0] == "mkfs.exfat":
		device := run("losetup", "-f", "--show", image)
		t.Cleanup(func() { exec.Command("losetup", "-d", device).Run() })
		run("mount.exfat-fuse", device, at)
	default:
		t.Skip(err)
	}
	t.Cleanup(func() { exec.Command("umount", at).Run() })
	return at
}

// foldingDisks are file systems of USB sticks, which take README and readme for one name.
var foldingDisks = []string{"mkfs.exfat", "mkfs.vfat"}

// contents are the files below a folder, by what is in them.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	out := map[string]string{}
	for _, name := range snapshottest.ListDir(t, dir) {
		if info, err := os.Lstat(filepath.Join(dir, name)); err == nil && info.Mode().IsRegular() {
			p, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				t.Error(err)
			}
			out[string(p)] = name
		}
	}
	return out
}

// foldedTree has names that a USB stick takes for one, or cannot hold.
func foldedTree(t *testing.T, m *snapshottest.MemStore) (root [32]byte, files int) {
	at := func(n snapshot.Node, sec int64) snapshot.Node {
		n.MTime = snapshot.Time{1_700_000_000 + sec, 345_678_901}
		return n
	}
	inner := func(what string) []snapshot.Node {
		return []snapshot.Node{at(m.PutFile(t, "a", []byte(what+"a")), 1), at(m.PutFile(t, "b", []byte(what+"b")), 2)}
	}
	one, two := at(m.PutFile(t, "Linked", []byte("names of one file")), 3), at(m.PutFile(t, "linked", []byte("names of one file")), 3)
	one.Link, two.Link = [2]int64{1, 7}, [2]int64{1, 7}
	nodes := []snapshot.Node{
		at(snapshot.Node{Name: []byte("DIR"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, inner("DIR/")...)}, 4), one,
		at(m.PutFile(t, "README", []byte("upper")), 5), at(m.PutFile(t, "Readme", []byte("title")), 7),
		at(m.PutFile(t, "a:b", []byte("colon")), 9),
		at(snapshot.Node{Name: []byte("dir"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, inner("dir/")...)}, 4),
		at(m.PutFile(t, "end", []byte("no dot")), 11), at(m.PutFile(t, "end.", []byte("dot")), 12), two,
		at(m.PutFile(t, "readme", []byte("lower")), 13), at(m.PutFile(t, "self.", []byte("alone")), 14),
		at(m.PutFile(t, "\u00e9t\u00e9", []byte("composed")), 15),
	}
	slices.SortFunc(nodes, func(a, b snapshot.Node) int { return strings.Compare(string(a.Name), string(b.Name)) })
	return m.PutTree(t, nodes...), 14
}

// Nothing that a restore has put in place is replaced by another file of the same snapshot,
// whatever the disk takes for one name. The second run finds all of it again.
func TestRestoreFoldedNames(t *testing.T) {
	for i, mkfs := range foldingDisks {
		t.Run(mkfs, func(t *testing.T) {
			disk := mountImage(t, mkfs)
			m := snapshottest.NewMemStore()
			root, files := foldedTree(t, m)
			o := Options{Target: disk + "/out", Sync: i == 0}
			first := restore(t, m, root, "", o)
			found := contents(t, o.Target)
			for _, want := range []string{"DIR/a", "DIR/b", "dir/a", "dir/b", "upper", "title", "lower", "colon", "no dot", "dot", "alone", "composed"} {
				if found[want] == "" {
					t.Errorf("%q is gone: %v", want, found)
				}
			}
			if first.Renamed < 5 {
				t.Errorf("%+v", first.Renames)
			}
			names := strings.Join(snapshottest.ListDir(t, o.Target), " ")
			if n := len(snapshottest.ListDir(t, o.Target)); n != files+2 {
				t.Errorf("%d things: %s", n, names)
			}
			again := restore(t, m, root, "", o)
			if again.Files != 0 || again.Skipped != int64(files) || again.Renamed != first.Renamed {
				t.Errorf("the second run: %+v", again)
			}
			if now := strings.Join(snapshottest.ListDir(t, o.Target), " "); now != names {
				t.Errorf("the second run has made\n%s of\n%s", now, names)
			}
		})
	}
}

// What is on the disk under another spelling, from before the restore, is the thing that is
// to be restored, and not one more.
func TestRestoreOtherSpelling(t *testing.T) {
	disk := mountImage(t, foldingDisks[0])
	snapshottest.PutFile(t, disk+"/ReadMe.txt", "older")
	snapshottest.PutFile(t, disk+"/Folder/x", "older")
	m := snapshottest.NewMemStore()
	d := snapshot.Node{Name: []byte("folder"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, m.PutFile(t, "X", []byte("new")))}
	sum := restore(t, m, m.PutTree(t, d, m.PutFile(t, "readme.txt", []byte("new"))), "", Options{Target: disk, Overwrite: IfChanged})
	if got := snapshottest.ListDir(t, disk); len(got) != 3 || sum.Renamed != 0 {
		t.Errorf("%q %+v", got, sum)
	}
	snapshottest.WantFile(t, disk+"/readme.txt", "new")
	snapshottest.WantFile(t, disk+"/folder/x", "new")
}

// Time stamps on these disks do not tell that a restore has just written a file.
func TestNewerSnapshotOnCoarseDisks(t *testing.T) {
	for _, mkfs := range [][]string{{"mkfs.exfat"}, {"mkfs.ext4", "-q", "-I", "128"}} {
		t.Run(mkfs[0], func(t *testing.T) { wantNewerSnapshot(t, mountImage(t, mkfs...)) })
	}
}

// One job backs up /srv, which holds Shop, and another /srv/shop. A stick takes both for one folder.
func TestFoldedNamesOfTwoSnapshots(t *testing.T) {
	disk, m := mountImage(t, foldingDisks[0]), snapshottest.NewMemStore()
	dir := func(name string, n snapshot.Node) snapshot.Node {
		return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, n)}
	}
	paths, names := []string{"/srv", "/srv/shop"}, []string{"Shop", "shop"}
	for when := range Overwrite(4) {
		for _, order := range [][]int{{0, 1}, {1, 0}} {
			target := fmt.Sprintf("%s/%v%d", disk, when, order[0])
			for run := range 2 {
				o, renamed := sharing(target, when), int64(0)
				for _, i := range order {
					o.Paths, o.Beside = paths[i:i+1], []snapshot.Scope{snapshot.NewScope(paths[1-i:2-i], nil)}
					root := m.PutTree(t, dir("srv", dir(names[i], m.PutFile(t, "conf", []byte(paths[i])))))
					renamed += restore(t, m, root, "/", o).Renamed
				}
				if got := contents(t, target); len(got) != 2 || len(snapshottest.ListDir(t, target)) != 5 || renamed != 1 {
					t.Errorf("%v, order %v, run %d: %v, %d renamed", when, order, run, got, renamed)
				}
			}
		}
	}
}

// A disk with coarse time stamps is no reason to write everything again, and a file of
// another time is still another file.
func TestRestoreCoarseTimes(t *testing.T) {
	for _, mkfs := range [][]string{{"mkfs.exfat"}, {"mkfs.vfat"}, {"mkfs.ext4", "-q", "-I", "128"}, {"mkfs.ext4", "-q"}} {
		t.Run(fmt.Sprint(mkfs), func(t *testing.T) {
			disk := mountImage(t, mkfs...)
			m := snapshottest.NewMemStore()
			var nodes []snapshot.Node
			for i, sec := range []int64{5, 1_700_000_001, 1_700_000_002} {
				n := m.PutFile(t, fmt.Sprint(i), []byte("content"))
				n.MTime = snapshot.Time{sec, 987_654_321}
				nodes = append(nodes, n)
			}
			root := m.PutTree(t, nodes...)
			o := Options{Target: disk + "/out", Sync: true, Overwrite: IfChanged}
			restore(t, m, root, "", o)
			if sum := restore(t, m, root, "", o); sum.Skipped != 3 || sum.Newer != 0 {
				t.Errorf("written again: %+v", sum)
			}
			o.DryRun = true
			if sum := restore(t, m, root, "", o); sum.Skipped < 2 {
				t.Errorf("would be written again: %+v", sum)
			}
			o.DryRun = false
			snapshottest.PutFile(t, o.Target+"/2", "CONTENT")
			if err := os.Chtimes(o.Target+"/2", time.Time{}, time.Unix(1_700_000_006, 0)); err != nil {
				t.Fatal(err)
			}
			if sum := restore(t, m, root, "", o); sum.Skipped != 2 || sum.Newer != 1 {
				t.Errorf("changed since: %+v", sum)
			}
			if names := snapshottest.ListDir(t, o.Target); len(names) != 3 {
				t.Errorf("left behind: %q", names)
			}
		})
	}
}
