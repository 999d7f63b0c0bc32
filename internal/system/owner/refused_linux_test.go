package owner

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// Root of a container, or on a disk of the network, may write in others' folders and give nothing
// away. What it makes there stays its own, and is no failure.
func TestWhereNothingCanBeGiven(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	folder := t.TempDir()
	must(t, os.Chown(folder, somebody, somebody))
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // which ends with this goroutine, and the lack of the right with it
		header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
		var rights [2]unix.CapUserData
		if err := unix.Capget(&header, &rights[0]); err != nil {
			t.Error(err)
			return
		}
		rights[0].Effective &^= 1 << unix.CAP_CHOWN
		if err := unix.Capset(&header, &rights[0]); err != nil {
			t.Error(err)
			return
		}
		made := filepath.Join(folder, "made")
		if err := Mkdir(made, 0o700); err != nil {
			t.Error(err)
		}
		f, err := os.Create(filepath.Join(folder, "file"))
		if err != nil {
			t.Error(err)
			return
		}
		defer f.Close()
		if err := Give(f, f.Name()); err != nil {
			t.Error(err)
		}
		if err := Hand(made, folder); err != nil {
			t.Error(err)
		}
		if uid, _, ok := of(made); !ok || uid != 0 {
			t.Errorf("it was given to %d", uid)
		}
	}()
	<-done
}
