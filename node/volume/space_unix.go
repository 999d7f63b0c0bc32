//go:build unix

package volume

import (
	"math"

	"golang.org/x/sys/unix"
)

// FreeOnDisk returns the bytes that the file system of path still gives to this
// user; a very large number if it does not say.
func FreeOnDisk(path string) int64 {
	var fs unix.Statfs_t
	if err := unix.Statfs(path, &fs); err != nil || fs.Bsize <= 0 {
		return math.MaxInt64
	}
	blocks, size := uint64(fs.Bavail), uint64(fs.Bsize)
	if blocks > math.MaxInt64/size {
		return math.MaxInt64
	}
	return int64(blocks * size)
}

// inodes returns how many files the file system of path can still take, and how many in all; very
// large numbers if it has no such limit, or does not say.
func inodes(path string) (free, total int64) {
	var fs unix.Statfs_t
	if err := unix.Statfs(path, &fs); err != nil || fs.Files == 0 || uint64(fs.Ffree) > math.MaxInt64 {
		return math.MaxInt64, math.MaxInt64
	}
	return int64(fs.Ffree), int64(min(fs.Files, math.MaxInt64))
}
