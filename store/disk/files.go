package disk

import (
	"errors"
	"io"
	"os"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/directio"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
)

// filesystem is everything that a shelf does to the folders of its volume.
type filesystem interface {
	create(path string) (file, error) // new and empty; an error if it is there
	link(from, to string) error       // a second name; fs.ErrExist if to is there
	rename(from, to string) error     // replaces to
	remove(path string) error
	mkdir(path string) error
	syncDir(path string) error // what has been done to the folder survives a crash
}

type file interface {
	io.WriteCloser
	Sync() error
}

type osFiles struct{}

// create bypasses the page cache: a shard is written once, flushed, and not read soon.
func (osFiles) create(path string) (file, error) {
	f, err := createPlain(path)
	if err != nil {
		return nil, err
	}
	return &directio.File{File: f}, nil
}

func (osFiles) link(from, to string) error   { return linkguard.Link(from, to) }
func (osFiles) rename(from, to string) error { return atomicfile.Rename(from, to) }
func (osFiles) remove(path string) error     { return linkguard.Remove(path) }
func (osFiles) mkdir(path string) error      { return owner.Mkdir(path, 0o700) }
func (osFiles) syncDir(path string) error    { return atomicfile.SyncDir(path) }

func createPlain(path string) (*os.File, error) {
	f, err := linkguard.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	if err := owner.Give(f, path); err != nil {
		return nil, errors.Join(err, f.Close(), linkguard.Remove(path))
	}
	return f, nil
}
