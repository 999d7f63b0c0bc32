package ownstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/node/nodeconfig"
)

// A file is read in pieces, and a piece that fails is read again sector by sector.
const (
	pieceSize  = 1 << 20
	sectorSize = 4 << 10
)

// sourceFile is a file on the disk that is left.
type sourceFile interface {
	io.ReaderAt
	io.Closer
	Stat() (fs.FileInfo, error)
}

// targetFile is a file on the disk that takes its place.
type targetFile interface {
	io.WriterAt
	io.Closer
	Sync() error
}

// files is how a copy reaches both disks.
type files interface {
	List(dir string) ([]fs.DirEntry, error) // may return entries with an error
	Open(path string) (sourceFile, error)
	Create(path string) (targetFile, error) // keeps what the file has
}

type systemFiles struct{}

func (systemFiles) List(dir string) ([]fs.DirEntry, error) { return os.ReadDir(dir) }
func (systemFiles) Open(path string) (sourceFile, error)   { return linkguard.Open(path) }
func (systemFiles) Create(path string) (targetFile, error) {
	return linkguard.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
}

// copier copies folders, and notes what it could not read of a volume's data. It writes over an earlier copy, and keeps
// what only that has: shards never change, and logs only grow. Errors of the source are a sourceError.
type copier struct {
	files
	isLastChance bool // the seat is given up, so even a folder that cannot be listed is passed over

	damaged  []string // files of the source that have gaps in the copy
	unlisted []string // folders of the source whose copies may lack files
	piece    []byte
}

func (c *copier) copyDir(ctx context.Context, from, to string) error {
	if err := makeDir(to); err != nil {
		return err
	}
	entries, err := c.List(from)
	if err != nil {
		if !c.isLastChance || !isUnreadable(err) {
			return sourceError{err}
		}
		c.unlisted = append(c.unlisted, from)
	}
	for _, entry := range entries {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := c.copyEntry(ctx, entry, filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(to)
}

func (c *copier) copyEntry(ctx context.Context, entry fs.DirEntry, from, to string) error {
	switch {
	case strings.HasSuffix(from, filepath.FromSlash(nodeconfig.LockName)): // Windows lets none read it while it is held
		return nil
	case entry.IsDir():
		return c.copyDir(ctx, from, to)
	case entry.Type().IsRegular():
		return c.copyFile(ctx, from, to)
	case c.isLastChance: // a link may lead to any number of files
		c.unlisted = append(c.unlisted, from)
		return nil
	}
	return sourceError{fmt.Errorf("%s is neither a file nor a folder", from)}
}

// copyFile makes the file even if the source cannot be opened, since the names of empty files record the state of logs.
func (c *copier) copyFile(ctx context.Context, from, to string) error {
	target, err := c.Create(to)
	if err != nil {
		return err
	}
	info, err := c.fill(ctx, target, from)
	if err := errors.Join(target.Sync(), target.Close()); err != nil {
		return err
	}
	if err != nil || info == nil {
		return err
	}
	return linkguard.Touch(to, info.ModTime()) // a node may judge a file's age by its time
}

// fill returns no description of a file that it has passed over.
func (c *copier) fill(ctx context.Context, target io.WriterAt, from string) (fs.FileInfo, error) {
	source, err := c.Open(from)
	if err != nil {
		return nil, c.passOver(from, err)
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return nil, c.passOver(from, err)
	}
	if c.piece == nil {
		c.piece = make([]byte, pieceSize)
	}
	t := transfer{from, source, target}
	for at := int64(0); at < info.Size(); at += pieceSize {
		if err := c.copyPiece(ctx, t, at, c.piece[:min(pieceSize, info.Size()-at)]); err != nil {
			return nil, err
		}
	}
	return info, nil
}

// transfer is one file that is being copied.
type transfer struct {
	from   string
	source io.ReaderAt
	target io.WriterAt
}

// copyPiece leaves the places of unreadable sectors as they are in the target, which is zeros in a new file.
func (c *copier) copyPiece(ctx context.Context, t transfer, at int64, piece []byte) error {
	if err := ctx.Err(); err != nil { // each failing read may take seconds
		return err
	}
	n, err := t.source.ReadAt(piece, at)
	if n == len(piece) {
		_, err := t.target.WriteAt(piece, at)
		return err
	}
	if len(piece) <= sectorSize {
		return c.passOver(t.from, err)
	}
	for sector := range slices.Chunk(piece, sectorSize) {
		if err := c.copyPiece(ctx, t, at, sector); err != nil {
			return err
		}
		at += int64(len(sector))
	}
	return nil
}

// passOver returns nil if the copy can go on without some of a file.
func (c *copier) passOver(path string, cause error) error {
	if !isUnreadable(cause) || areaOf(path) == "" {
		return sourceError{cause}
	}
	if len(c.damaged) == 0 || c.damaged[len(c.damaged)-1] != path {
		c.damaged = append(c.damaged, path)
	}
	return nil
}

// hasGaps reports whether anything was passed over.
func (c *copier) hasGaps() bool { return len(c.damaged)+len(c.unlisted) > 0 }

// makeDir makes no parent, so it writes nothing in a mount point that has lost its disk.
func makeDir(path string) error {
	if err := linkguard.Mkdir(path, 0o700); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}
