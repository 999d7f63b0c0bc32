package announce

import (
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/concern"
)

// ErrAttention says that the vault has a concern which needs a person.
var ErrAttention = errors.New("the vault needs attention")

// Attention returns the error with which a concern ends a command.
func Attention(c concern.Concern) error {
	return exit.WithRemedy(fmt.Errorf("%w: %s", ErrAttention, c.Subject), exit.Attention, c.Plan()...)
}
