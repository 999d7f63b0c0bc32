package restorer

import (
	"errors"
	"os"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// The target was seeded with cp -al, and the live file made private after the backup.
func TestHardLinksOutsideKeepTheirMode(t *testing.T) {
	for _, o := range []Options{{Overwrite: IfChanged}, {Overwrite: IfNewer}} {
		live, m := t.TempDir(), snapshottest.NewMemStore()
		o.Target = t.TempDir()
		for _, name := range []string{"/key", "/same"} {
			snapshottest.PutFile(t, live+name, "secret")
			must(t, os.Chmod(live+name, 0o644))
		}
		must(t, os.Link(live+"/key", live+"/key2"))
		root, _ := archive(t, m, archiver.Options{}, live)
		for _, name := range []string{"/key", "/key2", "/same"} {
			must(t, os.Link(live+name, o.Target+name))
		}
		must(t, os.Chmod(live+"/key", 0o600))
		restore(t, m, root, live, o)
		stat := func(path string) os.FileInfo {
			info, err := os.Stat(path)
			must(t, err)
			return info
		}
		if outside, inside := stat(live+"/key").Mode(), stat(o.Target+"/key").Mode(); outside != 0o600 || inside != 0o644 {
			t.Errorf("%v: mode %o outside the target, %o in it", o.Overwrite, outside, inside)
		}
		if !os.SameFile(stat(o.Target+"/key"), stat(o.Target+"/key2")) || !os.SameFile(stat(live+"/same"), stat(o.Target+"/same")) {
			t.Errorf("%v: a link was broken needlessly", o.Overwrite)
		}
		snapshottest.WantFile(t, o.Target+"/key", "secret")
	}
}

// A user restores a folder of one of her groups into one that has another.
func TestNeverHeedsTheGroupsOfAUser(t *testing.T) {
	snapshottest.NeedRoot(t) // to give the folder another group
	dir := t.TempDir()
	must(t, errors.Join(os.Chown(dir, -1, 4243), os.Chmod(dir, 0o755)))
	f, err := filesys.OpenFolder(dir)
	must(t, err)
	defer f.Release()
	d := &place{run: newRestoring(nil, Options{}), folder: f, node: snapshot.Node{Type: snapshot.Dir, Mode: 0o750, GID: int64(os.Getegid())}}
	d.run.asRoot = false
	must(t, d.narrow(&d.node))
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
}

// Size and time do not show who wrote a file, so they earn it no setuid or setgid bit.
func TestFoundFileGainsNoRights(t *testing.T) {
	for _, mode := range []int64{0o4755, 0o2755} {
		for _, o := range []Options{{Overwrite: IfChanged}, {Overwrite: IfChanged, Check: Check}} {
			m := snapshottest.NewMemStore()
			n := m.PutFile(t, "tool", []byte("ours"))
			n.Mode, n.UID, n.GID = mode, int64(os.Geteuid()), int64(os.Getegid())
			root := m.PutTree(t, n)
			o.Target = t.TempDir()
			path := o.Target + "/tool"
			snapshottest.PutFile(t, path, "else")
			must(t, os.Chtimes(path, n.MTime.Time(), n.MTime.Time()))
			restore(t, m, root, "/", o)
			snapshottest.WantFile(t, path, "ours")
			if sum := restore(t, m, root, "/", o); sum.Skipped != 1 {
				t.Errorf("mode %o: written again", mode)
			}
			if info, err := os.Stat(path); err != nil || snapshot.ModeBits(info.Mode()) != mode {
				t.Errorf("mode %o: %v, %v", mode, info.Mode(), err)
			}
		}
	}
}
