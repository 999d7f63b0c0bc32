package invitation

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"holdfast/internal/typed"
)

// Read finds the invitation that a command was given: in its arguments, which a shell may have
// split; in the file that its only argument names; or on standard input, for no argument or "-".
func Read(args []string, stdin io.Reader) (Envelope, error) {
	if len(args) == 0 || len(args) == 1 && args[0] == "-" {
		return opened(typed.Read(stdin, MaxText))
	}
	e, err := Open([]byte(strings.Join(args, "\n")))
	if err == nil || len(args) > 1 {
		return e, err
	}
	if _, missing := os.Stat(args[0]); missing == nil {
		return opened(typed.ReadFile(args[0], MaxText))
	}
	if errors.Is(err, ErrNone) {
		err = fmt.Errorf("%w, and no file has that name", err)
	}
	return e, err
}

func opened(text []byte, err error) (Envelope, error) {
	if err != nil {
		return Envelope{}, fmt.Errorf("read invitation: %w", err)
	}
	return Open(text)
}
