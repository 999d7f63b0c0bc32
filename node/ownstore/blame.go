package ownstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"holdfast/store/probe"
	"holdfast/store/seats"
)

// This file holds which disk an error of a move or a replacement belongs to.

// NewDiskError says that the folder which was to take some data could not be written. Nothing was given up for it.
type NewDiskError struct {
	Path string
	Err  error
}

func (e NewDiskError) Error() string {
	return fmt.Sprintf("the new disk with %s cannot be written: %v", e.Path, e.Err)
}

func (e NewDiskError) Unwrap() error { return e.Err }

// UnmovableError says that a seat's disk is too broken for a move with its votes. The seat can still be made anew.
type UnmovableError struct {
	Seat seats.Seat
	Err  error
}

func (e UnmovableError) Error() string { return e.Err.Error() }
func (e UnmovableError) Unwrap() error { return e.Err }

// sourceError is an error of the disk that is left.
type sourceError struct{ error }

func (e sourceError) Unwrap() error { return e.error }

// blame names the folder that was being filled, unless the source or an interruption has ended the work.
//
// SPEC: An error on the new disk stops the command, and nothing is given up.
func blame(to seats.Folder, err error) error {
	isInterrupted := errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
	if err == nil || isInterrupted || errors.As(err, new(sourceError)) {
		return err
	}
	return NewDiskError{to.Path, err}
}

// isUnreadable reports whether an error means that a disk does not have some data any more. A lack of permission or of
// memory does not.
func isUnreadable(err error) bool {
	return probe.KindOf(err) == probe.Failing || errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.EOF)
}

// takesNoWrites reports whether an error is that of a broken or read-only disk.
func takesNoWrites(err error) bool {
	kind := probe.KindOf(err)
	return kind == probe.Failing || kind == probe.ReadOnly
}

// isOfBrokenSource reports whether some work has failed because the disk that is left is broken or gone.
func isOfBrokenSource(err error) bool {
	source, isOfSource := errors.AsType[sourceError](err)
	if !isOfSource {
		return false
	}
	return isUnreadable(source) || takesNoWrites(source) || errors.Is(source, ErrAbsent)
}
