package poll

import (
	"fmt"

	"holdfast/internal/errkind"
)

// ErrUnsure takes the place of "not found" while that is not known. The error that wraps it also wraps the cause.
var ErrUnsure = errkind.New(errkind.Network, "cannot tell now whether it exists; try again")

// Absent returns the error for something that a view lacks. That is notFound itself if nothing casts doubt on the view.
// Otherwise it is an ErrUnsure that does not wrap notFound, so that no caller takes it for an answer.
func Absent(what string, notFound, doubt error) error {
	if doubt == nil {
		return notFound
	}
	return fmt.Errorf("%s: %w: %w", what, ErrUnsure, doubt)
}
