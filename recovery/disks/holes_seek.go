//go:build linux || darwin || freebsd

package disks

import (
	"errors"
	"io"

	"golang.org/x/sys/unix"
)

// holesIn returns how many of the first n bytes of a file are not stored; 0 if the file system does not say.
func holesIn(file File, n int64) (holes int64) {
	f, ok := file.(io.Seeker)
	for at := int64(0); ok && at < n; {
		data, err := f.Seek(at, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			return holes + n - at
		}
		if err != nil {
			return 0
		}
		holes += min(data, n) - at
		if at, err = f.Seek(data, unix.SEEK_HOLE); err != nil || at <= data {
			return 0
		}
	}
	return holes
}
