//go:build unix

package diskspace

import (
	"math"

	"golang.org/x/sys/unix"
)

func measure(path string) disk {
	var fs unix.Statfs_t
	if err := unix.Statfs(path, &fs); err != nil || fs.Bsize <= 0 {
		return disk{free: math.MaxInt64}
	}
	return disk{free: inBytes(uint64(fs.Bavail), uint64(fs.Bsize)), size: inBytes(uint64(fs.Blocks), uint64(fs.Bsize))}
}

func inBytes(blocks, size uint64) int64 {
	if blocks > math.MaxInt64/size {
		return math.MaxInt64
	}
	return int64(blocks * size)
}
