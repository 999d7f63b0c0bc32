package snapshot

import (
	"errors"
	"os"
	"testing"

	"holdfast/internal/system/linkguard"
)

const deployUser = 4321

// plantLink makes a link that belongs to deployUser.
func plantLink(t *testing.T, to, path string) {
	t.Helper()
	needRoot(t)
	must(t, errors.Join(os.Symlink(to, path), os.Lchown(path, deployUser, deployUser)))
}

func TestRootFollowsAUsersLinkOnlyToThatUsersFolder(t *testing.T) {
	m := newMemStore()
	root := m.treeAt(t, "/site", Node{Mode: 0o755, UID: deployUser}, m.file(t, "index.php", []byte("stored")))
	for _, c := range []struct{ path, target, file string }{
		{"/site", "", "/index.php"},
		{"/site", "/", "/index.php"},
		{"/site", "/new/deep", "/new/deep/index.php"},
		{"/site/index.php", "", "/index.php"},
		{"/site/index.php", "/index.php", "/index.php"},
		{"/site/index.php", "/new/copy.php", "/new/copy.php"},
	} {
		current, release := t.TempDir()+"/current", t.TempDir()
		putFile(t, release+"/index.php", "theirs")
		plantLink(t, release, current)
		o := RestoreOptions{Target: current + c.target, Delete: true, Overwrite: IfChanged}
		for _, o.DryRun = range []bool{true, false} {
			if _, err := (&Restorer{Source: m.source(), Options: o}).Restore(t.Context(), root, c.path); !errors.Is(err, linkguard.ErrForeignLink) {
				t.Errorf("%+v: %v", c, err)
			}
		}
		if err := CheckTarget(current + "/new"); !errors.Is(err, linkguard.ErrForeignLink) {
			t.Errorf("the check of a target: %v", err)
		}
		wantFile(t, release+"/index.php", "theirs")
		if names := listDir(t, release); len(names) != 1 {
			t.Errorf("%+v: root's folder has %q", c, names)
		}

		must(t, os.Chown(release, deployUser, deployUser))
		restore(t, m, root, c.path, o)
		wantFile(t, release+c.file, "stored")
		if to, err := os.Readlink(current); to != release {
			t.Errorf("%+v: the link leads to %q: %v", c, to, err)
		}
	}
}

// A user replaces a folder of the target while it is filled. The link leads to root's folder in the same target.
func TestLinkThatComesDuringARestoreIsNotFollowed(t *testing.T) {
	needRoot(t)
	m, target := newMemStore(), t.TempDir()
	first, second := m.file(t, "a", []byte("stored")), m.file(t, "b", []byte("stored"))
	first.Link, second.Link = [2]int64{1, 7}, [2]int64{1, 7}
	root := m.tree(t, Node{Name: []byte("site"), Type: Dir, Mode: 0o755, Tree: m.tree(t, first, second)})
	putFile(t, target+"/etc/a", "root's")
	for _, name := range []string{"/etc", "/etc/a"} {
		must(t, os.Chtimes(target+name, unfinished.Time(), unfinished.Time()))
	}
	swap := func(e Event) {
		if e.Action != Started || e.Path != "/site/a" {
			return
		}
		site := target + "/site"
		if err := errors.Join(os.Rename(site, target+"/moved"), os.Symlink("etc", site), os.Lchown(site, deployUser, deployUser)); err != nil {
			t.Error(err)
		}
	}
	restore(t, m, root, "", RestoreOptions{Target: target, Sync: true, Workers: 1, Progress: swap})
	wantFile(t, target+"/moved/b", "stored")
	for _, name := range []string{"/etc", "/etc/a"} {
		if info, err := os.Stat(target + name); err != nil || TimeOf(info.ModTime()) != unfinished {
			t.Errorf("%s was changed: %v", name, err)
		}
	}
}
