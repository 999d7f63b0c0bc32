// Package room adds up what one job will write on each file system, and compares that with the free space.
// It sets nothing aside. It stands on diskspace and mounts.
package room

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/mounts"
)

// Need is some bytes that will be written at a path, which need not exist yet.
type Need struct {
	For   string // such as "the download"
	Path  string
	Bytes int64
	// Usable returns how much of a disk the writer may take; nil is all that is free.
	Usable func(diskspace.Disk) int64
}

// Total is all that is needed of one file system.
type Total struct {
	For           []string
	Path          string // a folder on it
	Bytes, Usable int64
}

// Short returns the file systems that have too little room.
func Short(needs []Need) []Total {
	var totals []Total
	index := map[string]int{}
	for _, n := range needs {
		if n.Bytes <= 0 {
			continue
		}
		path := Nearest(n.Path)
		disk, space := diskspace.Measure(path), mounts.SpaceOf(path)
		if _, known := index[space]; !known {
			index[space], totals = len(totals), append(totals, Total{Path: path, Usable: disk.Free})
		}
		t := &totals[index[space]]
		t.Bytes += min(n.Bytes, mostBytes-t.Bytes)
		if n.Usable != nil {
			t.Usable = min(t.Usable, n.Usable(disk))
		}
		if !slices.Contains(t.For, n.For) {
			t.For = append(t.For, n.For)
		}
	}
	return slices.DeleteFunc(totals, func(t Total) bool { return t.Bytes <= t.Usable })
}

// mostBytes keeps a sum of forged sizes from overflowing.
const mostBytes = 1 << 62

// Nearest returns a path, or the closest folder above it that exists.
func Nearest(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		path = whole
	}
	for {
		if _, err := os.Stat(path); err == nil || path == filepath.Dir(path) {
			return path
		}
		path = filepath.Dir(path)
	}
}

// Shared reports whether two paths, which need not exist, draw on the same free space.
func Shared(a, b string) bool { return mounts.SpaceOf(Nearest(a)) == mounts.SpaceOf(Nearest(b)) }

// Taken returns the size of the files below a path. It leaves out what it cannot read.
func Taken(path string) (bytes int64) {
	_ = filepath.WalkDir(path, func(_ string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			if info, err := e.Info(); err == nil {
				bytes += info.Size()
			}
		}
		return nil
	})
	return bytes
}
