package ownstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/prose"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/mapped"
	"holdfast/internal/system/mounts"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// leastRoom is what a node keeps free on its disk, and the smallest capacity beside that.
const leastRoom = 2 * nodeconfig.MinCapacity

// checkFit returns nil if a path can become one more folder of a layout. It leaves nothing there.
func (s Store) checkFit(l seats.Layout, path string) error {
	err := s.checkApart(l, path)
	if err == nil {
		err = checkDisk(path)
	}
	if err != nil {
		return fmt.Errorf("%s %w: %w", path, ErrUnfit, err)
	}
	return nil
}

// SPEC: The words and this machine's device keys never lie in a store's folder.
func (s Store) checkApart(l seats.Layout, path string) error {
	if Holds(path, s.Home) {
		return fmt.Errorf("it holds %s, with the keys that open the data; name a folder beside that one", s.Home)
	}
	if slices.Contains(strings.Split(filepath.ToSlash(resolved(filepath.Dir(path))), "/"), seats.Subfolder) {
		return errors.New("it lies in a store")
	}
	for _, f := range l.Folders {
		if there := placeOf(l, f); holds(there, resolved(path)) || holds(resolved(path), there) {
			return fmt.Errorf("it overlaps with the store's folder %s", f.Path)
		}
	}
	if exists(filepath.Join(path, nodeconfig.ConfigName)) {
		return errors.New("it is the folder of a node")
	}
	return nil
}

func checkDisk(path string) error {
	if point := mounts.Missing(resolved(path)); point != "" {
		return fmt.Errorf("%s looks like a mount point: %w", point, ErrAbsent)
	}
	dir := nearest(path)
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s does not exist: %w", dir, ErrAbsent)
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a folder", dir)
	case diskspace.Free(dir) < leastRoom:
		return fmt.Errorf("it has %s free, and needs %s", prose.FormatSize(diskspace.Free(dir)), prose.FormatSize(leastRoom))
	}
	return tryWriting(path)
}

// tryWriting tries a folder, or its parent if it is still to be made. The path keeps its links, so that they are judged.
func tryWriting(dir string) error {
	if !exists(dir) {
		dir = filepath.Dir(filepath.Clean(dir))
	}
	trial, err := linkguard.MkdirTemp(dir, ".holdfast-trial-")
	if err != nil {
		return fmt.Errorf("this user cannot write in %s: %w", dir, cmp.Or(errors.Unwrap(err), err))
	}
	return cmp.Or(onlyUnmappable(mapped.Try(trial)), linkguard.Remove(trial))
}

// onlyUnmappable leaves every other failure to the first real file, whose error names it.
func onlyUnmappable(err error) error {
	if errors.Is(err, mapped.ErrUnmappable) {
		return err
	}
	return nil
}

// CheckRoom returns nil if every seat can take so many more bytes after a replacement.
func CheckRoom(l seats.Layout, r Replacement, perSeat int64) error {
	var salvaged [seats.Count]int64
	if CheckFolder(l, r.Old) == nil {
		for _, seat := range r.Lost {
			salvaged[seat.Number-1] = perSeat
		}
	}
	successor := newFolder(l, r.Path)
	successor.ID = r.Old.ID
	l.Folders = append(without(l, r.Old), successor)
	for number, f := range r.To {
		l.Seats[number-1].Folder = f.ID
	}
	for _, f := range l.Folders {
		needed := int64(0)
		for _, seat := range l.In(f) {
			needed += perSeat + salvaged[seat.Number-1]
			for _, more := range volumeFolders(l, seat) {
				needed -= min(perSeat, freeIn(more))
			}
		}
		if free := diskspace.Free(nearest(f.Path)); needed > 0 && free < needed+leastRoom {
			return fmt.Errorf("%s has %s free, and needs %s", f.Path, prose.FormatSize(free), prose.FormatSize(needed+leastRoom))
		}
	}
	return nil
}

// freeIn is what a folder's file system has left.
func freeIn(f seats.Folder) int64 { return min(diskspace.Free(f.Dir()), nodeconfig.MaxCapacity) }
