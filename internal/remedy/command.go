package remedy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/system/shell"
)

// Command is the arguments of this program, unquoted. A word in capitals, such as KIT, is for the reader to fill in.
// It is written without the flags that depend on the run, such as --vault: the printer adds those.
type Command []string

// With returns the command with more arguments.
func (c Command) With(args ...string) Command { return slices.Concat(c, args) }

// WithIf is With under a condition.
func (c Command) WithIf(isNeeded bool, args ...string) Command {
	if isNeeded {
		return c.With(args...)
	}
	return c
}

// Replace returns the command with another argument in the place of each that is old.
func (c Command) Replace(old, with string) Command {
	c = slices.Clone(c)
	for i, arg := range c {
		if arg == old {
			c[i] = with
		}
	}
	return c
}

// String returns a line for a shell. It is empty for a nil command.
func (c Command) String() string {
	if c == nil {
		return ""
	}
	words := []string{"holdfast"}
	for _, arg := range c {
		words = append(words, cmp.Or(shell.Quote(arg), `""`))
	}
	return strings.Join(words, " ")
}

// Step returns the remedy that is this command and no more.
func (c Command) Step() Remedy { return Remedy{Command: c} }

func (c Command) words() (text string, commands []Command) { return c.Step().words() }

// Completer adds to a command the flags that it needs in this run. Nil adds nothing.
type Completer func(Command) Command

// Sprintf is fmt.Sprintf for a line that is about to be printed.
func (complete Completer) Sprintf(format string, args ...any) string {
	complete.Fill(args)
	return fmt.Sprintf(format, args...)
}

// Fill completes each command, remedy and plan among the arguments of a format. All other text stays as it is.
func (complete Completer) Fill(args []any) {
	for i, arg := range args {
		if part, ok := arg.(sentence); ok && complete != nil {
			args[i] = Stepf("%v", part).Each(complete)
		}
	}
}
