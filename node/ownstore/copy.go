package ownstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"holdfast/internal/prose"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// copyTree copies a stopped node's folder or a volume, in place of an unfinished copy. All is on the disk when it returns.
func (e *edit) copyTree(ctx context.Context, from, to string) error {
	if _, err := os.Stat(from); err != nil { // its disk has gone, so an earlier copy may have the last of some shards
		return err
	}
	size, err := sizeOf(from)
	if err != nil {
		return err
	}
	if err := linkguard.RemoveAll(to); err != nil {
		return err
	}
	if free := diskspace.Free(filepath.Dir(to)); free < size+leastRoom {
		return fmt.Errorf("%s has %s free, and needs %s", filepath.Dir(to), prose.FormatSize(free), prose.FormatSize(size+leastRoom))
	}
	var c copier
	if err := c.copyDir(ctx, from, to); err != nil {
		return errors.Join(err, linkguard.RemoveAll(to))
	}
	if c.damaged > 0 {
		e.tell(fmt.Sprintf("bad sectors have damaged %s in %s; to have that found and mended soon: holdfast check --read-data", prose.Plural(c.damaged, "file"), from))
	}
	return atomicfile.SyncDir(filepath.Dir(to))
}

// Sizes returns, by seat, the bytes that a move would copy; 0 for one that cannot be read.
func Sizes(l seats.Layout) (all [seats.Count]int64) {
	for _, seat := range Present(l) {
		all[seat.Number-1], _ = sizeOf(l.NodeDir(seat)) // its move reports that
	}
	return all
}

// sizeOf leaves out what a running node deletes meanwhile.
func sizeOf(dir string) (size int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		} else if err == nil {
			size += info.Size()
		}
		return err
	})
	return size, err
}

// copier counts the shards that it could not read whole.
type copier struct {
	damaged    int
	passesOver bool // files and folders that cannot be copied
}

// bear returns nil for a failure that the copy goes on after.
func (c *copier) bear(err error) error {
	if err == nil || !c.passesOver || diskspace.IsFull(err) {
		return err
	}
	c.damaged++
	return nil
}

func (c *copier) copyDir(ctx context.Context, from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := linkguard.Mkdir(to, 0o700); err != nil {
		return err
	}
	for _, entry := range entries {
		source, target := filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())
		switch {
		case strings.HasSuffix(source, filepath.FromSlash(nodeconfig.LockName)): // Windows lets none read it while it is held
		case entry.IsDir():
			err = c.copyDir(ctx, source, target)
		case entry.Type().IsRegular():
			err = c.copyFile(source, target)
		default:
			err = fmt.Errorf("%s is neither a file nor a folder", source)
		}
		if err := cmp.Or(c.bear(err), ctx.Err()); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(to)
}

// copyFile keeps the file's time, by which a node may judge its age.
func (c *copier) copyFile(from, to string) error {
	source, err := linkguard.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return err
	}
	target, err := linkguard.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	if errors.Is(err, syscall.EIO) && holdsShard(from) {
		c.damaged++
		err = salvage(target, source, info.Size())
	}
	return errors.Join(err, target.Sync(), target.Close(), linkguard.Touch(to, info.ModTime()))
}
