package vault

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/vault/snapshot"
)

// A disk below a given path is missed on the night that the job gets one more path.
func TestMountOfAnotherSourceIsMissed(t *testing.T) {
	s, top := heldSession(t), t.TempDir()
	disk, folder := filepath.Join(top, "disk"), filepath.Join(top, "folder")
	job := func(more string) *commit {
		return &commit{Session: s, common: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte(top), []byte(more)}}}
	}
	first, next := job(folder), job("/etc")
	first.keepMountPoints([]string{disk})
	first.keepHeld(filled{first.pathID(top): true, first.pathID(disk): true, first.pathID(folder): true}, nil, nil)
	for _, path := range []string{disk, folder} {
		if err := os.Mkdir(path, 0o755); err != nil {
			t.Fatal(err)
		}
		if got := next.wasMounted()(path); got != (path == disk) {
			t.Errorf("%s is missed: %v", path, got)
		}
	}
}

// A job that has run before misses only the disks that other sources have found since.
func TestMountFoundSinceIsMissed(t *testing.T) {
	s, disk := heldSession(t), t.TempDir()
	job := func(more string) *commit {
		return &commit{Session: s, common: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte(filepath.Dir(disk)), []byte(more)}}}
	}
	usual, other := job("/etc"), job("/home")
	usual.keepHeld(filled{}, nil, nil)
	other.keepMountPoints([]string{disk})
	other.keepHeld(filled{other.pathID(filepath.Dir(disk)): true, other.pathID(disk): true}, nil, nil)
	if !usual.wasMounted()(disk) {
		t.Error("a disk that was found since is not missed")
	}
	usual.keepHeld(filled{}, nil, nil)
	if usual.wasMounted()(disk) {
		t.Error("an outdated row raises an alarm")
	}
}

// A job mounts file system snapshots only while it runs. A job with other paths does not miss them.
func TestMountOfAnUnrelatedJobIsNotMissed(t *testing.T) {
	s, root := heldSession(t), t.TempDir()
	top, disk := filepath.Join(root, "frozen"), filepath.Join(root, "frozen", "db")
	job := func(path string) *commit {
		return &commit{Session: s, common: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte(path)}}}
	}
	system, frozen := job(root), job(top)
	for night := range 2 {
		frozen.keepMountPoints([]string{disk})
		frozen.keepHeld(filled{frozen.pathID(top): true, frozen.pathID(disk): true}, nil, nil)
		if system.wasMounted()(disk) {
			t.Errorf("night %d: the mount of another job is missed", night)
		}
		system.keepHeld(filled{system.pathID(root): true}, nil, nil)
	}
}
