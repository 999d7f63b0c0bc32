package cli

import (
	"io"
	"os"

	"golang.org/x/term"

	"holdfast/internal/prose"
	"holdfast/internal/visible"
)

// This file holds what differs between a pipe and a terminal. A pipe keeps whole lines and its columns, and a
// terminal gets lines that fit.

// DefaultWidth is assumed for a layout if the terminal's width is unknown.
const DefaultWidth = 80

// Column returns a value for a column of a table. Scripts may parse a pipe, so it keeps the released value, where a
// terminal shows a label that a beginner knows. Sentences are worded once, and never go through here.
func (a *App) Column(value, label string) string {
	if Terminal(a.Out) {
		return label
	}
	return value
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
