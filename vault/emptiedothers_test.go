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
	first.keepHeld(filled{first.pathID(disk): true, first.pathID(folder): true}, nil, nil)
	for _, path := range []string{disk, folder} {
		if err := os.Mkdir(path, 0o755); err != nil {
			t.Fatal(err)
		}
		if got := next.wasMounted()(path); got != (path == disk) {
			t.Errorf("%s is missed: %v", path, got)
		}
	}
}
