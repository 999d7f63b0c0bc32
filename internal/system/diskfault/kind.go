package diskfault

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"

	"holdfast/internal/system/diskspace"
)

// Kind is what is wrong with a disk.
type Kind int

// The kinds.
const (
	None     Kind = iota // the error says nothing about a disk
	Full                 // no byte is left, or none of this user's quota
	NoInodes             // bytes may be left, but no further file fits
	ReadOnly             // the system does this to a file system after an error
	Failing              // the device or its file system reports damage
)

// LacksRoom reports whether deleting files helps.
func (k Kind) LacksRoom() bool { return k == Full || k == NoInodes }

// IsBroken reports whether the disk has to be repaired or replaced.
func (k Kind) IsBroken() bool { return k == ReadOnly || k == Failing }

// ErrNoInodes is a syscall.ENOSPC that is known to mean inodes.
var ErrNoInodes error = noInodesError{}

type noInodesError struct{}

func (noInodesError) Error() string { return "no inodes left on device" }
func (noInodesError) Unwrap() error { return syscall.ENOSPC }

// Of returns the kind of an error. Of several causes the gravest counts, so a failing disk is never taken for a full one.
//
// SPEC: A disk that fails or is read-only is never called full, and no advice deletes data for it.
func Of(err error) Kind {
	switch {
	case isAny(err, failing()):
		return Failing
	case isAny(err, readOnly()):
		return ReadOnly
	case !isAny(err, full()):
		return None
	case lacksInodes(err):
		return NoInodes
	}
	return Full
}

func isAny(err error, numbers []syscall.Errno) bool {
	return slices.ContainsFunc(numbers, func(n syscall.Errno) bool { return errors.Is(err, n) })
}

// lacksInodes asks the file system, since the error's number is the same for bytes and inodes.
func lacksInodes(err error) bool {
	if errors.Is(err, ErrNoInodes) {
		return true
	}
	refused, hasPath := errors.AsType[*fs.PathError](err)
	if !hasPath || !filepath.IsAbs(refused.Path) {
		return false
	}
	free, _ := diskspace.Inodes(filepath.Dir(refused.Path))
	return free == 0
}
