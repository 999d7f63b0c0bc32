package tomlfile

import (
	"errors"
	"fmt"

	"github.com/BurntSushi/toml"
)

// lineError is a mistake that this package finds in a line.
type lineError struct {
	line int
	err  error
}

func (e lineError) Error() string { return fmt.Sprintf("line %d: %v", e.line, e.err) }

func (e lineError) Unwrap() error { return e.err }

// LineOf returns the line in which Decode has found a mistake; 0 if the error names none.
func LineOf(err error) int {
	if own, ok := errors.AsType[lineError](err); ok {
		return own.line
	}
	if syntax, ok := errors.AsType[toml.ParseError](err); ok {
		return syntax.Position.Line
	}
	return 0
}
