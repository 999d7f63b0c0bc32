package setupcmd

import (
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
)

var errNoAnswer = exit.WithHint(errors.New("a question was not answered, so nothing was made"), exit.Usage, "run the command again; --yes takes the defaults")

// asks reports whether a question is put: it is open, and a person can answer it.
func (s *session) asks(open bool) bool {
	takesDefaults := s.yes || s.timers.Dry
	return open && !takesDefaults && s.IsInteractive()
}

// say prints a paragraph, wrapped for the terminal. A leading line break sets it off.
func (s *session) say(format string, args ...any) {
	if format, apart := strings.CutPrefix(format, "\n"); apart {
		s.line("")
		s.say(format, args...)
	} else {
		s.Annotate(func() { s.PrintSentence(s.Sprintf(format, args...)) })
	}
}

// line prints a line as it is, such as a row or a command.
func (s *session) line(format string, args ...any) {
	s.Annotatef(format+"\n", args...)
}

// ask puts a question until check accepts the answer. Value has the default, and gets the answer.
func (s *session) ask(ctx context.Context, question string, value *string, check func(string) error) error {
	for {
		cli.Writef(s.Err, "%s%s: ", question, prose.Mark(*value != "", " ["+*value+"]"))
		keys, err := s.ReadKeys(ctx, 0)
		if ctx.Err() != nil {
			return exit.InterruptedError{Err: ctx.Err()}
		}
		if err != nil {
			cli.Writef(s.Err, "\n")
			return errNoAnswer
		}
		answer := strings.TrimSpace(string(keys))
		if answer == "" {
			answer = *value
		}
		if err = check(answer); err == nil {
			*value = answer
			return nil
		}
		cli.Writef(s.Err, "  %s\n", prose.OneLine(err.Error()))
	}
}

// confirm asks a question whose default is yes.
func (s *session) confirm(ctx context.Context, question string) (yes bool, err error) {
	return s.confirmOr(ctx, question, "yes")
}

func (s *session) confirmOr(ctx context.Context, question, answer string) (yes bool, err error) {
	err = s.ask(ctx, question, &answer, func(text string) error {
		if yes = isYes(text); !yes && !isNo(text) {
			return errors.New("type yes or no")
		}
		return nil
	})
	return yes, err
}

func isYes(answer string) bool { return isOneOf(answer, "y", "yes") }

func isNo(answer string) bool { return isOneOf(answer, "n", "no") }

func isOneOf(answer string, words ...string) bool {
	return slices.Contains(words, strings.ToLower(typed.Plain(answer)))
}
