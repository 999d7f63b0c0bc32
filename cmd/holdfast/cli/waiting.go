package cli

import (
	"context"

	"holdfast/internal/typed"
)

// Waiting ends a command whose request was made and has not passed yet. It keeps the exit code and
// the JSON of an error, but a person reads it as a state.
type Waiting struct {
	Err  error
	Text string // in place of the error's own; may be empty
}

func (w Waiting) Error() string { return w.Err.Error() }

func (w Waiting) Unwrap() error { return w.Err }

// AskLine asks for one line that is not secret. The end of the input is an empty answer.
func (a *App) AskLine(ctx context.Context, prompt string) (string, error) {
	Writef(a.Err, "%s ", prompt)
	line, err := a.ReadKeys(ctx, 0)
	if ctx.Err() != nil {
		return "", err
	}
	return typed.Plain(string(line)), nil
}
