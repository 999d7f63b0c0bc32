package cli

import (
	"bytes"
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/vault/local"
)

const (
	// pasteGap is the silence after a line end that ends a paste. It is waited for, or the rest of a
	// secret would go to the shell.
	pasteGap = 500 * time.Millisecond
	MaxTyped = 64 << 10
)

var errNoAnswer = exit.WithHint(errors.New("nothing was entered"), exit.Usage, "run the command again, or give the answer with a flag: see --help")

func (a *App) CanAsk() bool { return Terminal(a.In) && Terminal(a.Err) }

// keystrokes is one read of the terminal.
type keystrokes struct {
	p   []byte
	err error
}

// ReadKeys returns the next keystrokes, or none after a wait that is not 0. A read of a terminal cannot be
// cancelled: one that is still waiting serves the next question, or ends with the program.
func (a *App) ReadKeys(ctx context.Context, wait time.Duration) ([]byte, error) {
	if a.reading == nil {
		a.reading = make(chan keystrokes, 1)
		go func(to chan<- keystrokes) {
			p := make([]byte, 4096)
			n, err := a.In.Read(p)
			to <- keystrokes{p[:n], err}
		}(a.reading)
	}
	var silence <-chan time.Time
	if wait > 0 {
		silence = time.After(wait)
	}
	select {
	case k := <-a.reading:
		a.reading = nil
		return k.p, k.err
	case <-silence:
		return nil, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// LendInput lets a step ask its own questions until takeBack is called. The read that is still waiting goes
// with the input, or it would swallow the next answer.
func (a *App) LendInput(step *App) (takeBack func()) {
	step.In, step.reading = a.In, a.reading
	return func() { a.reading = step.reading }
}

// ErrMisfit marks the refusal of a complete share: more text cannot help.
var ErrMisfit = errors.New("if an earlier share is the wrong one, press Ctrl-C")

// AskHidden asks without echo until take accepts all that was entered. After a line that is not enough it
// waits for more; an empty line shows why the text was refused, and starts again.
func (a *App) AskHidden(ctx context.Context, prompt string, take func(string) error) error {
	fd := int(a.In.(*os.File).Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return exit.Usagef("the terminal cannot hide what is typed (%w): use --phrase-file or --share", err)
	}
	defer func() { _ = term.Restore(fd, before) }() // fails only if the terminal is gone
	text := ""
	for a.tellRaw(prompt + " (nothing is shown):"); ; {
		more, err := a.readEntry(ctx)
		if err != nil {
			return err
		}
		text += more
		refused := take(text)
		switch {
		case refused == nil:
			return nil
		case strings.TrimSpace(more) == "" || len(text) > MaxTyped || errors.Is(refused, ErrMisfit):
			a.tellRaw(prose.OneLine(refused.Error()))
			a.tellRaw("start again, or press Ctrl-C:")
			text = ""
		default:
			a.tellRaw(prose.Plural(len(strings.Fields(text)), "word") + " so far; go on, or press Enter to see what is wrong:")
		}
	}
}

// tellRaw writes a line to a terminal in raw mode.
func (a *App) tellRaw(line string) { Writef(a.Err, "%s\r\n", line) }

// readEntry reads in raw mode, up to a line end that is followed by silence.
func (a *App) readEntry(ctx context.Context) (string, error) {
	var text []byte
	for {
		var wait time.Duration
		if bytes.HasSuffix(text, []byte("\n")) {
			wait = pasteGap
		}
		keys, err := a.ReadKeys(ctx, wait)
		switch {
		case ctx.Err() != nil:
			return "", err
		case bytes.IndexByte(keys, ctrlC) >= 0:
			return "", exit.InterruptedError{Err: context.Canceled}
		case err != nil || bytes.IndexByte(keys, ctrlD) == 0 && len(text) == 0:
			return "", errNoAnswer
		case len(keys) == 0 && wait > 0:
			return string(text), nil
		}
		text = edited(text, keys)
	}
}

const ctrlC, ctrlD, ctrlH, ctrlU, del = 3, 4, 8, 21, 127

// edited applies keystrokes to a text. Corrections stay within the last line.
func edited(text, keys []byte) []byte {
	for _, key := range keys {
		line := bytes.LastIndexByte(text, '\n') + 1
		switch {
		case key == '\r' || key == '\n' || key == ctrlD:
			text = append(text[:min(len(text), MaxTyped+1)], '\n')
		case key == del || key == ctrlH:
			text = text[:max(line, len(text)-1)]
		case key == ctrlU:
			text = text[:line]
		case len(text) <= MaxTyped:
			text = append(text, key)
		}
	}
	return text
}

// AskUntil asks for one line that is not secret, until check accepts it. An empty line gives up.
func (a *App) AskUntil(ctx context.Context, prompt string, check func(string) error) (string, error) {
	for {
		Writef(a.Err, "%s: ", prompt)
		line, err := a.ReadKeys(ctx, 0)
		answer := typed.Plain(string(line))
		switch {
		case ctx.Err() != nil:
			return "", err
		case answer == "":
			return "", errNoAnswer
		case check(answer) == nil:
			return answer, nil
		}
		Writef(a.Err, "that is not valid; compare it with the paper, or press Enter to give up\n")
	}
}

// askKit asks for the words on a terminal, without echo. Ctrl-C ends it.
func (a *App) askKit() (kit local.Kit, err error) {
	err = a.AskHidden(context.Background(), "type, paste or scan the 24 words or the kit", func(text string) (err error) {
		kit, err = local.ReadKit(strings.NewReader(text))
		return err
	})
	return kit, err
}
