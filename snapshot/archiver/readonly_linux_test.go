package archiver

import (
	"os"
	"testing"

	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

func TestDryRunNamesClosedFoldersAndChangesNoMode(t *testing.T) {
	target, m := snapshottest.UserFolder(t), snapshottest.NewMemStore()
	snapshottest.PutFile(t, target+"/closed/a", "x")
	snapshottest.PutFile(t, target+"/read-only/a", "x")
	snapshottest.Chmod(t, target+"/closed", 0)
	snapshottest.Chmod(t, target+"/read-only", 0o555)
	before, err := os.Stat(target + "/closed")
	must(t, err)
	sum := restore(t, m, m.PutTree(t, m.PutFile(t, "note", nil)), "", restorer.Options{Target: target, Delete: true, DryRun: true})
	after, err := os.Stat(target + "/closed")
	if err != nil || touched(before, after) || sum.Deleted != 3 {
		t.Errorf("%d would be deleted, or the folder has changed: %v", sum.Deleted, err)
	}
}
