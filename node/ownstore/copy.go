package ownstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/prose"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/store/seats"
)

func (e *edit) newCopier() *copier {
	if e.files == nil {
		return &copier{files: systemFiles{}}
	}
	return &copier{files: e.files}
}

// copyTree copies a stopped node's folder or a volume to a path in a folder, in place of an unfinished copy. All is on
// the disk when it returns. Only the data that other seats can rebuild may have gaps.
func (c *copier) copyTree(ctx context.Context, from, to string, in seats.Folder) error {
	if _, err := os.Stat(from); err != nil { // its disk has gone, so an earlier copy may have the last of some shards
		return sourceError{err}
	}
	if err := linkguard.RemoveAll(to); err != nil {
		return blame(in, err)
	}
	needed := sizeOf(from) + leastRoom
	if free := diskspace.Free(filepath.Dir(to)); free < needed {
		return fmt.Errorf("%s has %s free, and needs %s", filepath.Dir(to), prose.FormatSize(free), prose.FormatSize(needed))
	}
	err := c.copyDir(ctx, from, to)
	if err == nil {
		return blame(in, atomicfile.SyncDir(filepath.Dir(to)))
	}
	if c.hasGaps() || isOfBrokenSource(err) { // the disk may never give these files again
		return blame(in, err)
	}
	return errors.Join(blame(in, err), linkguard.RemoveAll(to))
}

// Sizes returns, by seat, the bytes that a move would copy.
func Sizes(l seats.Layout) (all [seats.Count]int64) {
	for _, seat := range Present(l) {
		all[seat.Number-1] = sizeOf(l.NodeDir(seat))
	}
	return all
}

// sizeOf leaves out what a running node deletes meanwhile, and what cannot be read. A copy reports the latter.
func sizeOf(dir string) (size int64) {
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error { // the function returns no error
		if err != nil {
			return nil //nolint:nilerr // the walk goes on
		}
		if info, err := entry.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}
