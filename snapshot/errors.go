package snapshot

import (
	"errors"
	"fmt"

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
	// ErrTargetLink is the ErrInTheWay of restorer.Options.NoLink.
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

// ErrTooLarge says that a node or a directory does not fit the limits of the format.
var ErrTooLarge = errors.New("its metadata is too large")
