package relocate

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"holdfast/internal/system/linkguard"
)

// This file holds what root does for a node that runs as another user. That user can write all in the node's folder:
// links, the paths of volumes in node.toml, and the notes of a move. Package linkguard judges the links.
//
// SPEC: Root copies only what the node's user can read. It uses a volume that `move.json` names only if that user owns it.

// What root refuses to do for the node's user.
var (
	ErrPrivate       = errors.New("the node's user may not read it")
	ErrForeignVolume = errors.New("the folder of a volume does not belong to the node's user")
)

// nodeUser is the owner of a node's folder. It is nil if that is root, or if this process is not root's.
type nodeUser struct {
	uid, gid int
	groups   []string // the IDs of all that the user is a member of
}

// userOf returns nil for a folder that is missing.
func userOf(dir string) (*nodeUser, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	info, err := statGuarded(dir)
	if err != nil {
		return nil, unlessMissing(err)
	}
	return ownerOf(info), nil
}

// open opens a file or a folder of the node for reading.
func (u *nodeUser) open(path string) (*os.File, error) {
	f, err := openGuarded(path)
	if err != nil || u == nil {
		return f, err
	}
	info, err := f.Stat()
	if err == nil && !u.mayRead(info) {
		err = fmt.Errorf("%s: %w", path, ErrPrivate)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// checkVolume refuses a path that the user may have noted, unless it leads to a folder of that user's.
func (u *nodeUser) checkVolume(path string) error {
	if u == nil {
		return nil
	}
	info, err := statGuarded(path)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrForeignVolume, err)
	}
	return u.checkOwns(path, info)
}

func (u *nodeUser) checkOwns(path string, info fs.FileInfo) error {
	if u != nil && !u.owns(info) {
		return fmt.Errorf("%w: %s", ErrForeignVolume, path)
	}
	return nil
}

// openGuarded opens for reading. It does not wait for the writer of a pipe.
func openGuarded(path string) (*os.File, error) {
	return linkguard.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// inGuarded calls f with an opened folder.
func inGuarded(dir string, f func(*os.Root) error) error {
	root, err := linkguard.OpenRoot(dir)
	if err != nil {
		return err
	}
	return errors.Join(f(root), root.Close())
}

func statGuarded(dir string) (info fs.FileInfo, err error) {
	err = inGuarded(dir, func(root *os.Root) error {
		info, err = root.Stat(".")
		return err
	})
	return info, err
}

// readGuarded returns at most limit bytes of a file.
func readGuarded(path string, limit int64) ([]byte, error) {
	f, err := openGuarded(path)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(f, limit))
	return text, errors.Join(err, f.Close())
}

// readFolder returns the entries of a folder in no particular order.
func readFolder(open func(string) (*os.File, error), dir string) ([]fs.DirEntry, error) {
	f, err := open(dir)
	if err != nil {
		return nil, err
	}
	entries, err := f.ReadDir(-1)
	return entries, errors.Join(err, f.Close())
}
