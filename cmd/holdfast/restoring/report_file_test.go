//go:build slow

package restoring

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/object"
	"holdfast/vault/restore"
)

func TestListOfMissingDataTakesNoFilesPath(t *testing.T) {
	for name, wantFolder := range map[string]bool{"orders.csv": false, "back": true} {
		target := filepath.Join(t.TempDir(), name)
		r := newReport(nil, Flags{Options: restorer.Options{Target: target}})
		lost := snapshot.Event{Path: "/shop/orders.csv", Type: snapshot.File, Action: snapshot.Failed, Err: object.ErrLost}
		r.item(stateLost, restore.Item{Target: target, Event: lost})
		if err := r.file.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Lstat(target); (err == nil) != wantFolder {
			t.Errorf("%s: %v", name, err)
		}
	}
}
