package snapshot

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"holdfast/internal/errkind"
)

// What can go wrong, one for each refusal. Errors of a Sink and of a Source pass
// through, wrapped.
var (
	// ErrTree says that bytes are not a tree object of docs/spec/format.md, section 5.
	ErrTree = errors.New("not a valid tree object")
	// ErrSnapshot says that bytes are not a snapshot of this vault and lane.
	ErrSnapshot = errors.New("not a valid snapshot")
	// ErrNotFound says that a path is not in a snapshot.
	ErrNotFound = errkind.New(errkind.NotFound, "not found in the snapshot")
	// ErrNotFile says that a node is not a regular file.
	ErrNotFile = errors.New("not a regular file")
	// ErrContent says that a Source or a Sink did not give what a node promises.
	ErrContent = errors.New("content does not match its node")
	// ErrNoSource says that none of the paths to back up could be read.
	ErrNoSource = errkind.New(errkind.NotFound, "none of the paths could be read")
	// ErrPattern says that a pattern cannot be read.
	ErrPattern = errkind.New(errkind.Invalid, "bad pattern")
	// ErrFull says that the disk of the target is full: the restore stopped.
	ErrFull = errkind.New(errkind.Full, "disk full")
	// ErrInTheWay says that something of another kind has the name that is to be
	// restored, and that it was left alone.
	ErrInTheWay = errors.New("something else is in the way")
	// ErrTargetLink is the ErrInTheWay of RestoreOptions.NoLink.
	ErrTargetLink = errkind.With(errkind.Incomplete, fmt.Errorf("%w: a link, which may lead out of the target", ErrInTheWay))
	// ErrClash says that the target takes two names of the snapshot for one.
	ErrClash = errors.New("the target file system treats its name as that of another file")
	// ErrName says that the target cannot hold a name.
	ErrName = errors.New("the target file system does not allow its name")
	// ErrEmptySource says that a folder was empty when it was backed up, and that nothing
	// is deleted for that.
	ErrEmptySource = errors.New("it is empty in the snapshot, so nothing was deleted in it")
	// ErrDeleteAround says that the target is a folder above the restored one, and that deleting
	// there would remove what lies beside it.
	ErrDeleteAround = errkind.New(errkind.Invalid, "the target is above that folder, and everything beside it would be deleted")
	// ErrVerify says that a restored file, read again, is not what was restored.
	ErrVerify = errors.New("file differs from the snapshot")
)

// What is listed for a source that could not be read as it was.
var (
	errGhost    = errors.New("the folder lists it, and it cannot be found")
	errOrigin   = errors.New("the backed-up folder or its disk disappeared during the backup")
	errOrder    = errors.New("excluded despite a later ! pattern: type the flags in the order in which they apply, --exclude, --exclude-file, --iexclude; to keep it, end with --iexclude '!PATTERN'")
	errEndless  = errors.New("it reports size 0 but has more than 16 MiB; the rest is not stored")
	errReplaced = errors.New("replaced while it was read")
	errStandIn  = errors.New("a btrfs subvolume, which is empty in this snapshot; give it a path and a snapshot of its own, or exclude it")
	errDepth    = errors.New("too many levels of directories")
	errTooLarge = errors.New("its metadata is too large")
)

// errNotOpened stands for the error of opening a folder that is left out.
var errNotOpened = errors.New("not opened")

// isGone reports whether an error says that a file may have been removed; on a share that is
// known only when an open one is read.
func isGone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESTALE) }

// cause strips the operation and the path from an error of package os: the
// listing names the path itself.
func cause(err error) error {
	var p *fs.PathError
	var l *os.LinkError
	var s *os.SyscallError
	switch {
	case errors.As(err, &p):
		return p.Err
	case errors.As(err, &l):
		return l.Err
	case errors.As(err, &s):
		return s.Err
	}
	return err
}
