package remote

import (
	"context"
	"errors"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"holdfast/store/backupdir"
)

// This file reads the disk of a friend who has kept a copy, without his service and its database.

var errOnlyRead = errors.New("a folder that is kept for a friend is only read")

// IsKept reports whether a folder is a space that a friend's machine has kept.
func IsKept(dir string) bool {
	info, err := os.Lstat(filepath.Join(dir, backupdir.KeptMarker))
	return err == nil && info.Mode().IsRegular() || strings.HasPrefix(filepath.Base(dir), backupdir.KeptPrefix)
}

// KeptIn returns the spaces directly in a folder.
func KeptIn(dir string) (spaces []string) {
	entries, _ := os.ReadDir(dir) // opening the folder reports it
	for _, e := range entries {
		if space := filepath.Join(dir, e.Name()); e.IsDir() && IsKept(space) {
			spaces = append(spaces, space)
		}
	}
	return spaces
}

// OpenToRead is Open for a caller that only lists and reads. It shows all versions in the folder of a friend's space.
func OpenToRead(a Address, c Credentials, o Options) (Conn, error) {
	conn, err := Open(a, c, o)
	if err == nil && a.IsFolder() && IsKept(a.Folder()) {
		return keptFolder{conn}, nil
	}
	return conn, err
}

// keptFolder gives each version its number as its ID.
type keptFolder struct{ Conn }

func (k keptFolder) Get(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error) {
	if number, err := strconv.Atoi(v.ID); err == nil {
		v.Name = backupdir.KeptPath(v.Name, number)
	}
	return k.Conn.Get(ctx, v, offset, length)
}

func (k keptFolder) List(ctx context.Context, below string) iter.Seq2[Version, error] {
	tops := []string{below, backupdir.KeptVersions}
	if below == "" {
		tops = tops[:1]
	}
	return func(yield func(Version, error) bool) {
		for _, top := range tops {
			for v, err := range k.Conn.List(ctx, top) {
				if err != nil {
					yield(v, err)
					return
				}
				name, number := backupdir.SplitKeptPath(v.Name)
				v.Name, v.ID = name, strconv.Itoa(number)
				if strings.HasPrefix(v.Name, below) && !yield(v, nil) {
					return
				}
			}
		}
	}
}

func (keptFolder) Put(context.Context, string, []byte, time.Time) (Version, error) {
	return Version{}, errOnlyRead
}

func (keptFolder) Delete(context.Context, Version) error { return errOnlyRead }
