package putback

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"holdfast/internal/system/linkguard"
)

// move is one call of Move. Another user may put a link in a folder's place after the checks, so each change goes
// through package linkguard.
type move struct {
	widened   widened
	filled    []filledFolder // each after those in it
	transfers []transfer
	stages    map[string]bool
}

// filledFolder is a folder that is moved entry by entry.
type filledFolder struct {
	from, to string
	restored fs.FileInfo
	wasThere bool
}

// Move moves a source that was restored at from to its old path, and returns the parts that stay. It replaces nothing
// that holds data. After an error or a power cut, each file is whole in one of the two places.
func (r Rules) Move(ctx context.Context, from, to string) ([]Left, error) {
	if !Within(from, r.Target) {
		return nil, ErrOddPath
	}
	if err := cmp.Or(r.WhyHeld(from), r.Check(to), checkNoLink(r.Target, from)); err != nil { // an earlier source may have brought a link
		return nil, err
	}
	m := move{stages: map[string]bool{}}
	if above := filepath.Dir(from); Within(above, r.Target) {
		m.widened.widen(above)
	}
	m.widened.widenTree(from)
	left, err := m.run(ctx, r, from, to)
	m.dropStages()
	movedTo := to
	if err != nil && isVacant(to) { // an empty folder there keeps its own mode
		movedTo = from
	}
	if err := cmp.Or(err, m.widened.narrow(from, movedTo)); err != nil {
		return left, err
	}
	return left, flush(to)
}

func (m *move) run(ctx context.Context, r Rules, from, to string) ([]Left, error) {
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
	if err := m.makeParents(filepath.Dir(from), filepath.Dir(to)); err != nil {
		return nil, err
	}
	if here, _ := os.Getwd(); here != to {
		_ = linkguard.Remove(to) // it is empty; one that stays, such as a mount point, is filled entry by entry
	}
	if err := m.moveExcept(ctx, from, to, left); err != nil {
		return left, err
	}
	if err := m.commit(to); err != nil {
		return left, err
	}
	return left, m.finishFolders()
}

// makeParents gives the folders that are missing the owner and mode of the restored ones.
func (m *move) makeParents(from, to string) error {
	if _, err := os.Lstat(to); !errors.Is(err, fs.ErrNotExist) || to == filepath.Dir(to) {
		return err
	}
	info, err := os.Lstat(from)
	if err == nil {
		err = m.makeParents(filepath.Dir(from), filepath.Dir(to))
	}
	if err == nil {
		err = linkguard.Mkdir(to, 0o700)
	}
	if err != nil {
		return err
	}
	err = makeLike(to, m.widened.modeOf(from, info), info)
	m.widened.widen(to)
	return err
}

func makeLike(dir string, mode fs.FileMode, restored fs.FileInfo) error {
	return linkguard.PinFolder(dir, func(dir string) error {
		giveLike(dir, restored)
		return errors.Join(os.Chmod(dir, mode), os.Chtimes(dir, time.Time{}, restored.ModTime()))
	})
}

// moveExcept moves a tree in one step, unless a part of it stays or its place is a folder that cannot be replaced.
// What goes to another file system waits for commit.
func (m *move) moveExcept(ctx context.Context, from, to string, left []Left) error {
	left = slices.DeleteFunc(slices.Clone(left), func(l Left) bool { return !Within(l.Path, from) })
	there, absent := os.Lstat(to)
	switch {
	case len(left) == 1 && left[0].Path == from:
		return nil
	case absent != nil && len(left) == 0:
		return m.rename(ctx, from, to)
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
		err = linkguard.Mkdir(to, 0o700)
	}
	for _, e := range entries {
		if err == nil {
			err = m.moveExcept(ctx, filepath.Join(from, e.Name()), filepath.Join(to, e.Name()), left)
		}
	}
	m.filled = append(m.filled, filledFolder{from, to, info, absent == nil})
	return err
}

func (m *move) rename(ctx context.Context, from, to string) error {
	err := linkguard.Rename(from, to)
	if !errors.Is(err, syscall.EXDEV) || runtime.GOOS == "windows" {
		return err
	}
	return m.copyOver(ctx, transfer{from, to})
}

// finishFolders gives the folders that were filled the metadata of the restored ones.
func (m *move) finishFolders() error {
	for _, f := range m.filled {
		_ = linkguard.Remove(f.from) // it stays if a part does
		err := makeLike(f.to, f.restored.Mode(), f.restored)
		isAnothers := f.wasThere && errors.Is(err, fs.ErrPermission) // as a mount point may be
		if err != nil && !isAnothers {
			return err
		}
	}
	return nil
}
