package diskspace

import (
	"math"

	"golang.org/x/sys/windows"
)

func measure(path string) disk {
	var free, size uint64
	name, err := windows.UTF16PtrFromString(path)
	if err != nil || windows.GetDiskFreeSpaceEx(name, &free, &size, nil) != nil {
		return disk{free: math.MaxInt64}
	}
	return disk{free: int64(min(free, math.MaxInt64)), size: int64(min(size, math.MaxInt64))}
}
