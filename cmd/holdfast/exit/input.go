package exit

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"holdfast/app/messages"
)

// This file holds which flags a failure is about. The web UI names its own fields for them.

type inputError struct {
	error
	input *messages.BadInput // the pointer keeps the error comparable
}

func (e inputError) Unwrap() error { return e.error }

// BadValue is the mistake in the value of a flag.
func BadValue(flag string, reason error) error { return UsageError(InFlag(flag, reason)) }

// BadValuef is BadValue with a formatted reason.
func BadValuef(flag, format string, args ...any) error {
	return BadValue(flag, fmt.Errorf(format, args...))
}

// InFlag is BadValue for a reason that has its own exit code and hint.
func InFlag(flag string, reason error) error {
	return inputError{fmt.Errorf("--%s: %w", flag, reason), &messages.BadInput{Flags: []string{flag}, Reason: reason.Error()}}
}

// AboutInput says that the command line has caused a failure, by some flags if those are known. The error keeps its
// text and its exit code. It returns nil for nil.
func AboutInput(err error, flags ...string) error {
	if err == nil {
		return nil
	}
	return inputError{err, &messages.BadInput{Flags: append([]string{}, flags...), Reason: err.Error()}}
}

// InputOf returns nil for a failure that is not known to be about the command line.
func InputOf(err error) *messages.BadInput {
	if marked, ok := errors.AsType[inputError](err); ok {
		return marked.input
	}
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return &messages.BadInput{Flags: []string{invalid.GetFlag().Name}, Reason: fmt.Sprint(invalid.Unwrap())}
	}
	return nil
}
