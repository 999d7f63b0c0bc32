//go:build unix

package atomicfile

import (
	"errors"
	"os"
	"syscall"

	"holdfast/internal/system/linkguard"
)

// markInUse locks a temporary file until it is closed. Where that fails, a second writer of the same path may
// remove the file, and then Commit fails.
func markInUse(f *os.File) { _ = tryLock(f) }

func tryLock(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }

func removeUnlessInUse(path string) {
	f, err := linkguard.OpenFile(path, os.O_RDWR|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return
	}
	defer f.Close()
	if !errors.Is(tryLock(f), syscall.EWOULDBLOCK) {
		_ = linkguard.Remove(path)
	}
}
