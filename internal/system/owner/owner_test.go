//go:build unix

package owner

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/system/linkguard"
)

const somebody = 12345

// What root makes in somebody's folder is his; in its own folder it stays root's.
func TestOwners(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	for _, uid := range []int{0, somebody} {
		dir := t.TempDir()
		must(t, os.Chown(dir, uid, uid))
		must(t, MkdirAll(filepath.Join(dir, "a", "b"), 0o700))
		must(t, MkdirAll(filepath.Join(dir, "a", "b"), 0o700))
		f, err := os.Create(filepath.Join(dir, "a", "new.tmp"))
		must(t, err)
		must(t, Give(f, filepath.Join(dir, "a", "new")))
		must(t, f.Close())
		must(t, os.WriteFile(filepath.Join(dir, "lock"), nil, 0o600))
		must(t, Take(filepath.Join(dir, "lock")))
		for _, name := range []string{"a", "a/b", "a/new.tmp", "lock"} {
			if got, _, ok := of(filepath.Join(dir, name)); !ok || got != uid {
				t.Errorf("in a folder of %d: %s belongs to %d", uid, name, got)
			}
		}
	}
}

// The mount point of a new disk is root's, and becomes the service's with what was made there.
func TestHand(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	home, disk := t.TempDir(), t.TempDir()
	must(t, os.MkdirAll(filepath.Join(disk, "a", "b"), 0o700))
	must(t, Hand(disk, home))
	if uid, _, _ := of(disk); uid != 0 {
		t.Errorf("for root: %d", uid)
	}
	must(t, os.Chown(home, somebody, somebody))
	must(t, os.Symlink(t.TempDir(), filepath.Join(disk, "link")))
	must(t, Hand(disk, home))
	if uid, _, _ := of(filepath.Join(disk, "link")); uid != 0 {
		t.Errorf("root's link was given to %d", uid)
	}
	for _, name := range []string{".", "a", "a/b"} {
		if uid, _, _ := of(filepath.Join(disk, name)); uid != somebody {
			t.Errorf("%s belongs to %d", name, uid)
		}
	}
}

// A file that is replaced keeps its owner, whoever has the folder; what has another name is not
// given away.
func TestOthersFiles(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	dir := t.TempDir()
	path := filepath.Join(dir, "config")
	must(t, os.WriteFile(path, nil, 0o600))
	must(t, os.Chown(path, somebody, somebody))
	f, err := os.Create(path + ".tmp")
	must(t, err)
	must(t, Give(f, path))
	must(t, f.Close())
	if uid, _, _ := of(path + ".tmp"); uid != somebody {
		t.Errorf("a new content belongs to %d", uid)
	}
	secret, his := filepath.Join(dir, "secret"), filepath.Join(dir, "his")
	must(t, os.WriteFile(secret, nil, 0o600))
	must(t, os.Mkdir(his, 0o700))
	must(t, os.Chown(his, somebody, somebody))
	must(t, os.Link(secret, filepath.Join(his, "lock")))
	must(t, Take(filepath.Join(his, "lock")))
	if uid, _, _ := of(secret); uid != 0 {
		t.Error("a file of root was given away by another name")
	}
	must(t, os.Symlink(secret, filepath.Join(his, "link")))
	if err := Take(filepath.Join(his, "link")); err == nil {
		t.Error("a link was followed")
	}
}

// Who owns a folder may have put links there. By none of them does root give away what stands in
// a folder of its own.
func TestLinksGiveNothingAway(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	system, his := t.TempDir(), t.TempDir()
	link := func(name, to string) string {
		path := filepath.Join(his, name)
		must(t, os.Symlink(to, path))
		must(t, os.Lchown(path, somebody, somebody))
		return path
	}
	must(t, os.Chown(his, somebody, somebody))
	folder := link("run", system)

	refused := func(err error) {
		t.Helper()
		if !errors.Is(err, linkguard.ErrForeignLink) {
			t.Errorf("the link was not refused: %v", err)
		}
	}
	refused(Mkdir(filepath.Join(folder, "made"), 0o700))
	refused(MkdirAll(folder, 0o700))
	refused(Hand(folder, his))
	must(t, os.WriteFile(filepath.Join(folder, "lock"), nil, 0o600))
	refused(Take(filepath.Join(folder, "lock")))
	give := func(open, path string) error {
		f, err := os.Create(open)
		must(t, err)
		return errors.Join(Give(f, path), f.Close())
	}
	refused(give(filepath.Join(folder, "new.tmp"), filepath.Join(folder, "new")))
	must(t, os.WriteFile(filepath.Join(system, "secret"), nil, 0o600))
	for _, name := range []string{"secret", "fresh"} {
		path := link(name, filepath.Join(system, name))
		must(t, give(path, path))
	}
	must(t, os.Link(filepath.Join(system, "secret"), filepath.Join(his, "hard")))
	must(t, Hand(his, his))
	for _, name := range []string{".", "lock", "new.tmp", "secret", "fresh"} {
		if uid, _, ok := of(filepath.Join(system, name)); !ok || uid != 0 {
			t.Errorf("%s was given to %d by a link", name, uid)
		}
	}
}

// A new disk in a folder of somebody's may be a link of his: what it leads to stays root's.
func TestHandLeavesNoFolderByALink(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	his, system := t.TempDir(), t.TempDir()
	must(t, os.Chown(his, somebody, somebody))
	must(t, os.Symlink(system, filepath.Join(his, "disk")))
	must(t, os.Symlink(filepath.Dir(system), filepath.Join(his, "above")))
	for _, path := range []string{"disk", "above/" + filepath.Base(system)} {
		must(t, Hand(filepath.Join(his, path), his))
		if uid, _, _ := of(system); uid != 0 {
			t.Fatalf("%s: a folder of root was given away", path)
		}
	}
	must(t, os.Mkdir(filepath.Join(his, "mounted"), 0o700))
	must(t, Hand(filepath.Join(his, "mounted"), his))
	if uid, _, _ := of(filepath.Join(his, "mounted")); uid != somebody {
		t.Error("a disk that is mounted in his folder stays root's")
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
