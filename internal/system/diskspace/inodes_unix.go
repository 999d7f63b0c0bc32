//go:build unix

package diskspace

import (
	"math"

	"golang.org/x/sys/unix"
)

// Inodes returns how many files the file system of path can still take, and how many in all; very
// large numbers if it has no such limit, or does not say.
func Inodes(path string) (free, total int64) {
	var fs unix.Statfs_t
	if err := unix.Statfs(path, &fs); err != nil || fs.Files == 0 || uint64(fs.Ffree) > math.MaxInt64 {
		return math.MaxInt64, math.MaxInt64
	}
	return int64(fs.Ffree), int64(min(fs.Files, math.MaxInt64))
}
