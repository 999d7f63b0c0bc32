package ownstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// CheckFolder returns nil if a folder of a layout is at its path. It gives a silent disk its minute, and then
// returns stall.ErrHung.
//
// SPEC: A seat starts only from the folder whose ID the newest layout names.
func CheckFolder(l seats.Layout, f seats.Folder) error {
	return checkFolderWithin(l, f, stall.SpinUp)
}

// GlanceAt is CheckFolder for a caller that does not wait for a silent disk.
func GlanceAt(l seats.Layout, f seats.Folder) error { return checkFolderWithin(l, f, stall.Glance) }

func checkFolderWithin(l seats.Layout, f seats.Folder, patience time.Duration) error {
	l.Folders = slices.Clone(l.Folders) // the look may outlast this call
	_, err := seats.Ask(l, f, patience, func() (struct{}, error) { return struct{}{}, findFolder(l, f) })
	return err
}

// findFolder is CheckFolder without a limit of time.
func findFolder(l seats.Layout, f seats.Folder) error {
	_, err := os.Lstat(f.Mark())
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if found, err := seats.ReadFile(f.Dir()); err == nil && found.Store == l.Store {
		if l.DivergesFrom(found.Layout) {
			return fmt.Errorf("%s and this machine's store %w", f.Path, seats.ErrDiverged)
		}
		if _, current := l.Folder(found.Here); !current {
			return fmt.Errorf("the folder in %s %w", f.Path, ErrSuperseded)
		}
	}
	return fmt.Errorf("the store's folder is missing from %s: %w", f.Path, ErrAbsent)
}

// checkSeat returns nil if a seat's node is where the layout says.
func checkSeat(l seats.Layout, seat seats.Seat) error {
	if err := CheckFolder(l, l.FolderOf(seat)); err != nil {
		return err
	}
	if !exists(filepath.Join(l.NodeDir(seat), nodeconfig.ConfigName)) {
		return fmt.Errorf("%s has lost its files in %s", seat.Name(), l.FolderOf(seat).Path)
	}
	return nil
}

// Present returns the active seats whose files are there.
func Present(l seats.Layout) []seats.Seat {
	return slices.DeleteFunc(l.Active(), func(seat seats.Seat) bool { return checkSeat(l, seat) != nil })
}

// writeLayout saves a layout in a folder, but never in an empty mount point.
func writeLayout(l seats.Layout, f seats.Folder) error {
	if err := CheckFolder(l, f); err != nil {
		return err
	}
	return seats.File{Here: f.ID, Layout: l}.Write(f.Dir())
}

// newFolder describes a folder at a path. It shares the number of a folder that may be on the same disk.
func newFolder(l seats.Layout, path string) seats.Folder {
	f := seats.Folder{ID: randomID(8), Path: path, Disk: 1}
	own, _ := mounts.Below(nearest(path)) // checkFit refuses a folder without a parent
	for _, other := range l.Folders {
		isThere := l.Generation == 0 || CheckFolder(l, other) == nil
		if isThere && mayShare(own, other.Path) {
			f.Disk = other.Disk
			break
		}
		f.Disk = max(f.Disk, other.Disk+1)
	}
	return f
}

func mayShare(b mounts.Backing, path string) bool {
	other, _ := mounts.Below(nearest(path))
	return b.MayShare(other)
}

// furnish makes a new folder, with the keys from which any seat can be remade.
func (s Store) furnish(l seats.Layout, f seats.Folder) error {
	if err := linkguard.MkdirAll(f.Dir(), 0o700); err != nil {
		return err
	}
	if err := linkguard.WriteFile(f.Mark(), nil, 0o600); err != nil {
		return err
	}
	if err := writeLayout(l, f); err != nil {
		return err
	}
	if err := copyKeys(seats.HomeDir(s.Home), f.Dir()); err != nil {
		return err
	}
	_ = atomicfile.SyncDir(filepath.Dir(f.Path)) // this user may not read it, and then has not changed it
	return errors.Join(atomicfile.SyncDir(f.Dir()), atomicfile.SyncDir(f.Path))
}

// FolderAt returns the folder of a layout that a path names.
func FolderAt(l seats.Layout, path string) (seats.Folder, bool) {
	plain := placeOf(l, seats.Folder{Path: path})
	for _, f := range l.Folders {
		if placeOf(l, f) == plain {
			return f, true
		}
	}
	return seats.Folder{}, false
}

// Holds reports whether a path is a folder or lies in it, through any link. Neither needs to exist.
func Holds(folder, path string) bool { return holds(resolved(folder), resolved(path)) }

// holds is Holds for paths without links.
func holds(folder, path string) bool {
	rel, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(rel)
}

// resolved follows the links in as much of a path as exists.
func resolved(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		path = whole
	}
	if plain, err := filepath.EvalSymlinks(path); err == nil {
		return plain
	}
	if dir := filepath.Dir(path); dir != path {
		return filepath.Join(resolved(dir), filepath.Base(path))
	}
	return path
}

// nearest returns a folder without links, or its parent if it is still to be made.
func nearest(path string) string {
	if path = resolved(path); !exists(path) {
		return filepath.Dir(path)
	}
	return path
}
