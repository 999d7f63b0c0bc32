package diskfault

import (
	"errors"
	"io/fs"
	"os"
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
	Silent               // the device, or the line to it, does not answer; its data may be sound
)

// LacksRoom reports whether deleting files helps.
func (k Kind) LacksRoom() bool { return k == Full || k == NoInodes }

// IsBroken reports whether the disk has to be repaired or replaced.
func (k Kind) IsBroken() bool { return k == ReadOnly || k == Failing || k == Silent }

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
	case isAny(causeAtFile(err), silent()): // sockets have these numbers too
		return Silent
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

// causeAtFile returns the system's error for a call on a file; nil for other errors.
func causeAtFile(err error) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return failed.Err
	}
	if failed, ok := errors.AsType[*os.LinkError](err); ok {
		return failed.Err
	}
	return nil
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
	return diskspace.LacksInodes(filepath.Dir(refused.Path), 0)
}
