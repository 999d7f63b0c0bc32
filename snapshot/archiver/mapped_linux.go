package archiver

import (
	"os"

	"golang.org/x/sys/unix"
)

// writeBack starts writing a file's dirty pages. Only with flush does it wait for them.
func writeBack(f *os.File, flush bool) error {
	if flush {
		return unix.Fdatasync(int(f.Fd()))
	}
	return unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WRITE)
}
