package putback

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"
)

// stageName is the folder in which a file or folder arrives from another file system.
const stageName = ".holdfast-put-back"

// Move moves a source that was restored at from to its old path, and returns the parts that stay. It replaces nothing
// that holds data. After an error, each file is whole in one of the two places.
func (r Rules) Move(ctx context.Context, from, to string) ([]Left, error) {
	if !Within(from, r.Target) {
		return nil, ErrOddPath
	}
	if err := cmp.Or(r.Check(to), checkNoLink(r.Target, from)); err != nil { // an earlier source may have brought a link
		return nil, err
	}
	info, err := os.Lstat(from)
	if err != nil {
		return nil, err
	}
	left, err := r.survey(from, to, info.Mode())
	if err != nil {
		return nil, err
	}
	if len(left) == 1 && left[0].Path == from {
		return nil, left[0].Why
	}
	if err := makeParents(filepath.Dir(from), filepath.Dir(to)); err != nil {
		return nil, err
	}
	if here, _ := os.Getwd(); here != to {
		_ = os.Remove(to) // it is empty; one that stays, such as a mount point, is filled entry by entry
	}
	if err := moveExcept(ctx, from, to, left); err != nil {
		return left, err
	}
	return left, flush(to)
}

// makeParents gives the folders that are missing the owner and mode of the restored ones.
func makeParents(from, to string) error {
	if _, err := os.Lstat(to); !errors.Is(err, fs.ErrNotExist) || to == filepath.Dir(to) {
		return err
	}
	info, err := os.Lstat(from)
	if err == nil {
		err = makeParents(filepath.Dir(from), filepath.Dir(to))
	}
	if err == nil {
		err = os.Mkdir(to, 0o700)
	}
	if err != nil {
		return err
	}
	return makeLike(to, info)
}

func makeLike(dir string, restored fs.FileInfo) error {
	giveLike(dir, restored)
	return errors.Join(os.Chmod(dir, restored.Mode()), os.Chtimes(dir, time.Time{}, restored.ModTime()))
}

// moveExcept moves a tree in one step, unless a part of it stays or its place is a folder that cannot be replaced.
func moveExcept(ctx context.Context, from, to string, left []Left) error {
	left = slices.DeleteFunc(slices.Clone(left), func(l Left) bool { return !Within(l.Path, from) })
	there, absent := os.Lstat(to)
	switch {
	case len(left) == 1 && left[0].Path == from:
		return nil
	case absent != nil && len(left) == 0:
		return rename(ctx, from, to)
	case absent == nil && !there.IsDir():
		return ErrOccupied
	}
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return ErrOccupied
	}
	entries, err := os.ReadDir(from)
	if err == nil && absent != nil {
		err = os.Mkdir(to, 0o700)
	}
	for _, e := range entries {
		if err == nil {
			err = moveExcept(ctx, filepath.Join(from, e.Name()), filepath.Join(to, e.Name()), left)
		}
	}
	if err != nil {
		return err
	}
	_ = os.Remove(from)                                                                // it stays if a part does
	if err := makeLike(to, info); absent != nil || !errors.Is(err, fs.ErrPermission) { // a mount point may be another user's
		return err
	}
	return nil
}

// rename leaves a move to another file system to mv, which keeps owners, links and attributes, and removes nothing
// before it has copied everything. The old path appears only when it is whole.
func rename(ctx context.Context, from, to string) error {
	err := os.Rename(from, to)
	if !errors.Is(err, syscall.EXDEV) || runtime.GOOS == "windows" {
		return err
	}
	stage := filepath.Join(filepath.Dir(to), stageName)
	if err := cmp.Or(os.RemoveAll(stage), os.Mkdir(stage, 0o700)); err != nil { // an interrupted run has left it
		return err
	}
	staged := filepath.Join(stage, filepath.Base(to))
	if said, err := exec.CommandContext(ctx, "mv", "--", from, staged).CombinedOutput(); err != nil {
		return fmt.Errorf("move to the other disk: %w: %s; a part may be in %s", err, bytes.TrimSpace(said), stage)
	}
	if err := os.Rename(staged, to); err != nil {
		return err
	}
	return os.Remove(stage)
}
