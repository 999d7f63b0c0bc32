package ownstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"holdfast/placement/holdings"
	"holdfast/store/seats"
)

// This file holds the refusals of a path that has a store's files. None of them means that the data is gone.

// Why the files at a path cannot be used as they are.
var (
	ErrInTheWay = errors.New("is in the way, and may hold backups")
	ErrDenied   = errors.New("holds a store that this user may not use")
	ErrReadOnly = errors.New("holds a store, but cannot be written")
	ErrDamaged  = errors.New("holds a store whose keys cannot be read")
	ErrCopy     = errors.New("is a copy of")
	ErrOlder    = errors.New("is an older copy of")
)

// ObstacleError is one of those refusals, with its folder.
type ObstacleError struct {
	Path string
	Err  error
}

func (e ObstacleError) Error() string { return e.Err.Error() }
func (e ObstacleError) Unwrap() error { return e.Err }

// checkVacant refuses a path at which any store has left files.
func checkVacant(path string) error {
	dir := seats.Folder{Path: path}.Dir()
	entries, err := os.ReadDir(dir)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return denied(path, err)
	case len(entries) > 0:
		return ObstacleError{path, fmt.Errorf("%s %w", dir, ErrInTheWay)}
	}
	return nil
}

// denied is the refusal of a path whose files this user may not read.
func denied(path string, cause error) error {
	if exists(seats.Folder{Path: path}.Dir()) {
		return ObstacleError{path, fmt.Errorf("%s %w", path, ErrDenied)}
	}
	return fmt.Errorf("%s %w: %w", path, ErrUnfit, cause)
}

// CheckRunnable returns nil unless folders that cannot be written keep too many seats from running to read anything.
func CheckRunnable(l seats.Layout) (obstacle error) {
	found := holdings.Seats{Elsewhere: seats.Count - len(l.Active())}
	for _, seat := range Present(l) {
		f := l.FolderOf(seat)
		switch err := checkWritable(l, f); {
		case err == nil:
			found.Working++
		case errors.Is(err, fs.ErrPermission):
			obstacle = denied(f.Path, err)
		default:
			obstacle = ObstacleError{f.Path, fmt.Errorf("%s %w: %w", f.Path, ErrReadOnly, errors.Unwrap(err))}
		}
	}
	if found.CanServe() || l.Listen != "" { // other machines may have the data
		return nil
	}
	return obstacle
}

// checkOnly refuses a folder that was found at a path, if the same folder is in use at another one.
//
// SPEC: A copy of a folder never runs beside its original.
func checkOnly(l seats.Layout, known seats.Folder, path string, mayBeIdle bool) error {
	there, gone := os.Stat(known.Mark())
	here, err := os.Stat(seats.Folder{ID: known.ID, Path: path}.Mark())
	if gone != nil || err != nil || os.SameFile(here, there) {
		return nil
	}
	for _, seat := range l.In(known) {
		mayBeIdle = mayBeIdle && !isHeld(nodeLock(l, seat))
	}
	if mayBeIdle {
		return nil
	}
	return ObstacleError{path, fmt.Errorf("%s %w %s", path, ErrCopy, known.Path)}
}
