package main

import (
	"bytes"
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"holdfast/internal/typed"
)

// This file holds how a terminal is asked for a text that may be typed on several lines, pasted, or
// sent by a scanner.

const (
	// pasteGap is the silence after a line end that ends a paste. It is waited for, or the rest of a
	// secret would go to the shell.
	pasteGap = 500 * time.Millisecond
	maxTyped = 64 << 10
)

var errNoAnswer = withHint(errors.New("nothing was entered"), exitUsage, "run the command again, or give the answer with a flag: see --help")

func (a *app) canAsk() bool { return terminal(a.in) && terminal(a.err) }

// keystrokes is one read of the terminal.
type keystrokes struct {
	p   []byte
	err error
}

// readKeys returns the next keystrokes, or none after a wait that is not 0. A read of a terminal cannot be
// cancelled: one that is still waiting serves the next question, or ends with the program.
func (a *app) readKeys(ctx context.Context, wait time.Duration) ([]byte, error) {
	if a.reading == nil {
		a.reading = make(chan keystrokes, 1)
		go func(to chan<- keystrokes) {
			p := make([]byte, 4096)
			n, err := a.in.Read(p)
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

// errMisfit marks the refusal of a complete share: more text cannot help.
var errMisfit = errors.New("if an earlier share is the wrong one, press Ctrl-C")

// askHidden asks without echo until take accepts all that was entered. After a line that is not enough it
// waits for more; an empty line shows why the text was refused, and starts again.
func (a *app) askHidden(ctx context.Context, prompt string, take func(string) error) error {
	fd := int(a.in.(*os.File).Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return usagef("the terminal cannot hide what is typed (%w): use --phrase-file or --share", err)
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
		case strings.TrimSpace(more) == "" || len(text) > maxTyped || errors.Is(refused, errMisfit):
			a.tellRaw(oneLine(refused.Error()))
			a.tellRaw("start again, or press Ctrl-C:")
			text = ""
		default:
			a.tellRaw(plural(len(strings.Fields(text)), "word") + " so far; go on, or press Enter to see what is wrong:")
		}
	}
}

// tellRaw writes a line to a terminal in raw mode.
func (a *app) tellRaw(line string) { writef(a.err, "%s\r\n", line) }

// readEntry reads in raw mode, up to a line end that is followed by silence.
func (a *app) readEntry(ctx context.Context) (string, error) {
	var text []byte
	for {
		var wait time.Duration
		if bytes.HasSuffix(text, []byte("\n")) {
			wait = pasteGap
		}
		keys, err := a.readKeys(ctx, wait)
		switch {
		case ctx.Err() != nil:
			return "", err
		case bytes.IndexByte(keys, ctrlC) >= 0:
			return "", interrupted{context.Canceled}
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
			text = append(text[:min(len(text), maxTyped+1)], '\n')
		case key == del || key == ctrlH:
			text = text[:max(line, len(text)-1)]
		case key == ctrlU:
			text = text[:line]
		case len(text) <= maxTyped:
			text = append(text, key)
		}
	}
	return text
}

// askUntil asks for one line that is not secret, until check accepts it. An empty line gives up.
func (a *app) askUntil(ctx context.Context, prompt string, check func(string) error) (string, error) {
	for {
		writef(a.err, "%s: ", prompt)
		line, err := a.readKeys(ctx, 0)
		answer := typed.Plain(string(line))
		switch {
		case ctx.Err() != nil:
			return "", err
		case answer == "":
			return "", errNoAnswer
		case check(answer) == nil:
			return answer, nil
		}
		writef(a.err, "that is not valid; compare it with the paper, or press Enter to give up\n")
	}
}
