package restorer

import (
	"errors"
	"os"
	"testing"

	"holdfast/internal/system/linkguard"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func TestRootFollowsAUsersLinkOnlyToThatUsersFolder(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.TreeAt(t, "/site", snapshot.Node{Mode: 0o755, UID: snapshottest.DeployUser}, m.PutFile(t, "index.php", []byte("stored")))
	for _, c := range []struct{ path, target, file string }{
		{"/site", "", "/index.php"},
		{"/site", "/", "/index.php"},
		{"/site", "/new/deep", "/new/deep/index.php"},
		{"/site/index.php", "", "/index.php"},
		{"/site/index.php", "/index.php", "/index.php"},
		{"/site/index.php", "/new/copy.php", "/new/copy.php"},
	} {
		current, release := t.TempDir()+"/current", t.TempDir()
		snapshottest.PutFile(t, release+"/index.php", "theirs")
		snapshottest.PlantLink(t, release, current)
		o := Options{Target: current + c.target, Delete: true, Overwrite: IfChanged}
		for _, o.DryRun = range []bool{true, false} {
			if _, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, c.path); !errors.Is(err, linkguard.ErrForeignLink) {
				t.Errorf("%+v: %v", c, err)
			}
		}
		if err := CheckTarget(current + "/new"); !errors.Is(err, linkguard.ErrForeignLink) {
			t.Errorf("the check of a target: %v", err)
		}
		snapshottest.WantFile(t, release+"/index.php", "theirs")
		if names := snapshottest.ListDir(t, release); len(names) != 1 {
			t.Errorf("%+v: root's folder has %q", c, names)
		}

		must(t, os.Chown(release, snapshottest.DeployUser, snapshottest.DeployUser))
		restore(t, m, root, c.path, o)
		snapshottest.WantFile(t, release+c.file, "stored")
		if to, err := os.Readlink(current); to != release {
			t.Errorf("%+v: the link leads to %q: %v", c, to, err)
		}
	}
}

// A user replaces a folder of the target while it is filled. The link leads to root's folder in the same target.
func TestLinkThatComesDuringARestoreIsNotFollowed(t *testing.T) {
	snapshottest.NeedRoot(t)
	m, target := snapshottest.NewMemStore(), t.TempDir()
	first, second := m.PutFile(t, "a", []byte("stored")), m.PutFile(t, "b", []byte("stored"))
	first.Link, second.Link = [2]int64{1, 7}, [2]int64{1, 7}
	root := m.PutTree(t, snapshot.Node{Name: []byte("site"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, first, second)})
	snapshottest.PutFile(t, target+"/etc/a", "root's")
	for _, name := range []string{"/etc", "/etc/a"} {
		must(t, os.Chtimes(target+name, unfinished.Time(), unfinished.Time()))
	}
	swap := func(e snapshot.Event) {
		if e.Action != snapshot.Started || e.Path != "/site/a" {
			return
		}
		site := target + "/site"
		if err := errors.Join(os.Rename(site, target+"/moved"), os.Symlink("etc", site), os.Lchown(site, snapshottest.DeployUser, snapshottest.DeployUser)); err != nil {
			t.Error(err)
		}
	}
	restore(t, m, root, "", Options{Target: target, Sync: true, Workers: 1, Progress: swap})
	snapshottest.WantFile(t, target+"/moved/b", "stored")
	for _, name := range []string{"/etc", "/etc/a"} {
		if info, err := os.Stat(target + name); err != nil || snapshot.TimeOf(info.ModTime()) != unfinished {
			t.Errorf("%s was changed: %v", name, err)
		}
	}
}
