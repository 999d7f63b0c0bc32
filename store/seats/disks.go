package seats

import (
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
)

// This file holds which folders count as one disk.
//
// SPEC: Folders count as one disk if they share a device, or if the kernel cannot rule that out.

// AsMounted returns a layout in which folders that may share a device now have the same Disk, as every promise must
// count them. It never parts folders, and one that is absent keeps its number. Unsure are the paths whose devices are
// unknown, as far as that is a reason.
func (l Layout) AsMounted() (_ Layout, unsure []string) {
	return l.joined(fan.Map(l.Folders, fan.All, l.below))
}

// below returns nil for a folder that is absent or silent.
func (l Layout) below(f Folder) *mounts.Backing {
	found, _ := Ask(l, f, stall.Glance, func() (*mounts.Backing, error) {
		places := []string{f.Dir()}
		if l.Generation == 0 { // the folder is still to be made
			places = append(places, f.Path, filepath.Dir(f.Path))
		}
		for _, dir := range places {
			if b, exists := mounts.Below(dir); exists {
				return &b, nil
			}
		}
		return nil, fs.ErrNotExist
	})
	return found
}

// joined takes what lies below each folder.
func (l Layout) joined(below []*mounts.Backing) (_ Layout, unsure []string) {
	l.Folders = slices.Clone(l.Folders)
	for i, a := range below {
		for j, b := range below {
			if a == nil || b == nil || !a.MayShare(*b) {
				continue
			}
			l.join(l.Folders[i].Disk, l.Folders[j].Disk)
			if !a.Known() && !a.Shares(*b) {
				unsure = append(unsure, l.Folders[i].Path)
			}
		}
	}
	return l, slices.Compact(unsure)
}

// join gives the folders of two disks the lower number.
func (l Layout) join(a, b int) {
	for i, f := range l.Folders {
		if f.Disk == max(a, b) {
			l.Folders[i].Disk = min(a, b)
		}
	}
}
