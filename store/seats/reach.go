package seats

import (
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/stall"
)

// This file holds how a folder is touched whose disk may hang.

// WatchOf returns where the processes of a home note the disks that hang.
func WatchOf(home string) stall.DiskWatch {
	return stall.DiskWatch(filepath.Join(HomeDir(home), "silent"))
}

// Watched returns a layout whose folders are watched together with the other processes of a home. Load does that.
func (l Layout) Watched(home string) Layout {
	l.watch = WatchOf(home)
	return l
}

// Ask is stall.Within for a folder. It first asks for the free space, which no cache answers for a share.
func Ask[T any](l Layout, f Folder, patience time.Duration, call func() (T, error)) (T, error) {
	return stall.Within(l.watch, f.Path, patience, func() (T, error) {
		diskspace.Measure(f.Path)
		return call()
	})
}

// Read returns the copy of the layout in a folder. The error may be fs.ErrNotExist or stall.ErrHung.
func (l Layout) Read(f Folder, patience time.Duration) (File, error) {
	return Ask(l, f, patience, func() (File, error) { return ReadFile(f.Dir()) })
}

// Answering returns the folders that can be touched without hanging. They need not be present.
func (l Layout) Answering() []Folder {
	return slices.DeleteFunc(slices.Clone(l.Folders), func(f Folder) bool {
		_, err := Ask(l, f, stall.Glance, func() (struct{}, error) { return struct{}{}, nil })
		return err != nil
	})
}

// copies returns the layouts in those folders that answer soon.
func (l Layout) copies() []File {
	all := fan.Map(l.Folders, fan.All, func(f Folder) File {
		found, _ := l.Read(f, stall.Glance) // whatever uses the folder reports it
		return found
	})
	return slices.DeleteFunc(all, func(found File) bool { return found.Store == "" })
}
