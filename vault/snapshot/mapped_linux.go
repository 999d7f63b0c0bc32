package snapshot

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// dirtyFor is far longer than Linux leaves a page dirty: 30 seconds, or 10 minutes on a laptop.
const dirtyFor = time.Hour

// exposeMappedWrites makes the next write through a shared memory map change the file's times.
// Linux sets them only when a clean page becomes dirty, so this starts writing back the dirty pages
// of a recently changed file. It does not wait for them, and has no effect on tmpfs and overlayfs.
func exposeMappedWrites(f *os.File, changed Time) {
	if time.Since(changed.Time()) < dirtyFor {
		// A file system that refuses can still be read.
		_ = unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WRITE)
	}
}
