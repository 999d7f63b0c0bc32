//go:build slow

package years

import (
	"fmt"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/cmd/holdfast/exit"
)

// diskHangs has one disk of two go silent. Commands that can do without it end, and backups go on when it is back.
func (h *household) diskHangs() {
	saved := h.backUp()
	resume, err := silence(h.path("b"))
	// Without FUSE only this subtest skips, and the year goes on.
	h.t.Run("FUSE", func(t *testing.T) {
		if err != nil {
			t.Skipf("cannot mount FUSE: %v", err)
		}
	})
	if err != nil {
		return
	}
	defer resume()
	h.expect(exit.Done, h.path("b")+" does not answer", "laptop", "restore", saved, "--target", h.path("while-it-hangs"))
	h.expect(exit.Done, "DOES NOT ANSWER", "laptop", "store", "list")
	h.expect(exit.Network, "check the cable", "laptop", "backup", h.path("shop"))
	resume()
	h.backUp()
}

// silence covers a folder with a file system whose server never answers.
func silence(dir string) (resume func(), _ error) {
	server, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.Mount("silent", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", server)); err != nil {
		_ = unix.Close(server)
		return nil, err
	}
	return sync.OnceFunc(func() {
		_ = unix.Unmount(dir, unix.MNT_DETACH)
		_ = unix.Close(server) // fails all calls that wait
	}), nil
}
