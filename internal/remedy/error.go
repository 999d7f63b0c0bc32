package remedy

import "holdfast/internal/errkind"

// Error is a failure with the kind and the next steps that the code which met it has chosen.
type Error struct {
	err  error
	kind errkind.Kind
	plan *Plan // the pointer keeps the error comparable
}

// Fail returns an Error with the text of err. Its kind and steps replace any that err has.
func Fail(err error, kind errkind.Kind, steps ...Remedy) error {
	return Error{err, kind, new(Plan(steps))}
}

func (e Error) Error() string { return e.err.Error() }

func (e Error) Unwrap() error { return e.err }

// Kind returns the chosen kind. It is errkind.None for a plain failure.
func (e Error) Kind() errkind.Kind { return e.kind }

// Plan returns the chosen steps.
func (e Error) Plan() Plan { return *e.plan }
