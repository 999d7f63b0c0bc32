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
	"time"

	"holdfast/internal/format/prose"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/diskspace"
	"holdfast/node/settings"
)

// copyTree copies a stopped node's folder or a volume, in place of an unfinished copy. All is on the disk when it returns.
func copyTree(ctx context.Context, from, to string) (size int64, err error) {
	if size, err = sizeOf(from); err != nil {
		return 0, err
	}
	if err := os.RemoveAll(to); err != nil {
		return 0, err
	}
	if free := diskspace.Free(filepath.Dir(to)); free < size+leastRoom {
		return 0, fmt.Errorf("%s has %s free, and needs %s", filepath.Dir(to), prose.FormatSize(free), prose.FormatSize(size+leastRoom))
	}
	if err := copyDir(ctx, from, to); err != nil {
		return 0, errors.Join(err, os.RemoveAll(to))
	}
	return size, atomicfile.SyncDir(filepath.Dir(to))
}

func sizeOf(dir string) (size int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	})
	return size, err
}

func copyDir(ctx context.Context, from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	for _, entry := range entries {
		source, target := filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())
		switch {
		case strings.HasSuffix(source, filepath.FromSlash(settings.LockName)): // Windows lets none read it while it is held
		case entry.IsDir():
			err = copyDir(ctx, source, target)
		case entry.Type().IsRegular():
			err = copyFile(source, target)
		default:
			err = fmt.Errorf("%s is neither a file nor a folder", source)
		}
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(to)
}

// copyFile keeps the file's time, by which a node may judge its age.
func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return err
	}
	target, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close(), os.Chtimes(to, time.Time{}, info.ModTime()))
}
