package seats

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/fan"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
)

// This file holds how a folder is recognized under another path.
//
// SPEC: A folder is known by its ID, and not by its path.

// Mark is an empty file whose name says which folder this is. No bad sector in a file can change that.
func (f Folder) Mark() string { return filepath.Join(f.Dir(), "folder-"+f.ID) }

// HeldBy returns the folder, as the layout has it, whose files are at a path.
func (l Layout) HeldBy(path string) (Folder, bool) {
	for _, f := range l.Folders {
		if _, err := os.Lstat(Folder{ID: f.ID, Path: path}.Mark()); err == nil {
			return f, true
		}
	}
	return Folder{}, false
}

// Find returns the other paths on the local disks at which a folder's files are. Several are copies of each other.
func (l Layout) Find(f Folder) []string { return l.findBelow(mounts.LocalPoints(), f) }

// findBelow tries each end of the folder's path below each mount point, since any part of it may have been the old one.
func (l Layout) findBelow(points []string, f Folder) (paths []string) {
	type sighting struct {
		path string
		mark os.FileInfo
	}
	names := strings.Split(filepath.ToSlash(f.Path), "/")
	all := fan.Map(points, fan.All, func(point string) sighting {
		found, _ := Ask(l, Folder{Path: point}, stall.Glance, func() (sighting, error) { // a silent disk shows nothing
			for i := 1; i <= len(names); i++ {
				path := filepath.Join(point, filepath.Join(names[i:]...))
				if mark, err := os.Lstat(Folder{ID: f.ID, Path: path}.Mark()); err == nil && path != f.Path {
					return sighting{path, mark}, nil
				}
			}
			return sighting{}, nil
		})
		return found
	})
	for i, one := range all {
		if one.mark != nil && !slices.ContainsFunc(all[:i], func(earlier sighting) bool { return os.SameFile(earlier.mark, one.mark) }) {
			paths = append(paths, one.path)
		}
	}
	return paths
}
