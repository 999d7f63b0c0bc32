//go:build !linux && !darwin && !freebsd

package disks

func holesIn(File, int64) int64 { return 0 }
