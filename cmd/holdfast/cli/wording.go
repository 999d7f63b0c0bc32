package cli

import (
	"io"
	"os"

	"golang.org/x/term"

	"holdfast/internal/prose"
	"holdfast/internal/visible"
)

// This file holds what differs between a pipe and a terminal. Scripts may parse a pipe, so it keeps whole lines
// in their released words. A terminal gets lines that fit, in words that a beginner knows.

// DefaultWidth is assumed for a layout if the terminal's width is unknown.
const DefaultWidth = 80

// OutWords chooses the wording of a result.
func (a *App) OutWords(piped, plain string) string { return a.words(Terminal(a.Out), piped, plain) }

// ErrWords chooses the wording of a status line, a warning or a hint.
func (a *App) ErrWords(piped, plain string) string { return a.words(Terminal(a.Err), piped, plain) }

func (a *App) words(terminal bool, piped, plain string) string {
	if terminal && !a.JSON {
		return plain
	}
	return piped
}

// PrintFolded writes a line of results. A terminal gets it broken between words, with hang before each further part.
func (a *App) PrintFolded(hang, text string) {
	for _, line := range prose.Fold(visible.Text(text), hang, a.Width()) {
		a.Printf("%s\n", line)
	}
}

// writeFolded is PrintFolded for any stream. The indent keeps a foreign text from posing as a line of its own.
func writeFolded(w io.Writer, text string) {
	for _, line := range prose.Fold(visible.Text(text), "  ", widthOf(w)) {
		Writef(w, "%s\n", line)
	}
}

func widthOf(w io.Writer) int {
	if f, ok := w.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil {
			return width
		}
	}
	return 0
}
