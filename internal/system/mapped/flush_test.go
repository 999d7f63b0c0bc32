package mapped

import (
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"go.etcd.io/bbolt"
)

// Law: who reads a change while it is being written has it only when it is on the disk.
func TestReadersWaitForTheFlush(t *testing.T) {
	db, err := Open(filepath.Join(t.TempDir(), "x.db"), bbolt.Options{})
	must(t, err)
	defer db.Close()
	read := make(chan bool, 1)
	early := false
	must(t, db.Update(func(tx *bbolt.Tx) error {
		tx.OnCommit(func() { // readers see the change, and Update has not returned
			go func() {
				seen := false
				must(t, db.View(func(tx *bbolt.Tx) error { seen = tx.Bucket([]byte("b")) != nil; return nil }))
				read <- seen
			}()
			for stacks := make([]byte, 1<<16); len(read) == 0 && !strings.Contains(string(stacks[:runtime.Stack(stacks, true)]), "[chan receive]:\nholdfast/internal/system/mapped.(*DB).View"); {
				runtime.Gosched()
			}
			early = len(read) > 0
		})
		_, err := tx.CreateBucket([]byte("b"))
		return err
	}))
	if early {
		t.Error("it was read before")
	}
	if !<-read {
		t.Error("the reader has not seen it")
	}
}
