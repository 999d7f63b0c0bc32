package ownstore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// This file holds how the data of a volume leaves a failing disk.

// The areas of a volume. Hashes protect what is in them, so a gap there is found, and misleads no reader.
const (
	shardsName     = "shards"
	trashName      = "trash"
	quarantineName = "quarantine"
	tmpName        = "tmp"
)

// asideName is the folder that keeps the areas of an earlier copy while a seat is made in its place.
const asideName = "aside"

// keptAreas are those that a seat gets when it is made anew.
func keptAreas() []string {
	return []string{nodeconfig.LogsName, shardsName, trashName, quarantineName}
}

// areaOf returns the area that a path is or lies in; empty for any other path.
func areaOf(path string) string {
	names := strings.Split(filepath.ToSlash(path), "/")
	for i, name := range slices.Backward(names[:len(names)-1]) {
		if name == seats.Subfolder {
			break
		}
		if name != nodeconfig.VolumeName {
			continue
		}
		if area := names[i+1]; area == tmpName || slices.Contains(keptAreas(), area) {
			return area
		}
		break
	}
	return ""
}

// salvage copies all that can be read of a volume's areas into a folder that exists. The other seats may have damage that
// no check has seen yet.
//
// SPEC: A seat is made anew only after it has got all that its old disk can still read of its shards, logs and trash.
func (c *copier) salvage(ctx context.Context, volume, to string) error {
	c.isLastChance = true
	for _, area := range keptAreas() {
		from := filepath.Join(volume, area)
		if _, err := os.Lstat(from); errors.Is(err, fs.ErrNotExist) && area != shardsName { // a volume need not have the others
			continue
		}
		if err := c.copyDir(ctx, from, filepath.Join(to, area)); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(to)
}

// setAreasAside leaves nothing in a seat's new place but the folder asideName. It can be repeated after a crash, also
// after one in putAreasBack.
func setAreasAside(dir string) error {
	aside := filepath.Join(dir, asideName)
	if err := errors.Join(makeDir(dir), makeDir(aside)); err != nil {
		return err
	}
	for _, area := range keptAreas() {
		if exists(filepath.Join(aside, area)) { // the volume has at most an empty one
			continue
		}
		if err := moveIfThere(filepath.Join(dir, nodeconfig.VolumeName, area), filepath.Join(aside, area)); err != nil {
			return err
		}
	}
	return keepOnly(dir, asideName)
}

// keepOnly removes all but some names from a folder.
func keepOnly(dir string, names ...string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if !slices.Contains(names, entry.Name()) {
			err = errors.Join(err, linkguard.RemoveAll(filepath.Join(dir, entry.Name())))
		}
	}
	return err
}

// putAreasBack gives them to the empty volume of a new node, which finds their files when it starts.
func putAreasBack(dir string) error {
	aside := filepath.Join(dir, asideName)
	for _, area := range keptAreas() {
		from, to := filepath.Join(aside, area), filepath.Join(dir, nodeconfig.VolumeName, area)
		if _, err := os.Lstat(from); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := linkguard.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := moveIfThere(from, to); err != nil {
			return err
		}
	}
	if err := linkguard.Remove(aside); err != nil {
		return err
	}
	return errors.Join(atomicfile.SyncDir(dir), atomicfile.SyncDir(filepath.Dir(dir)))
}
