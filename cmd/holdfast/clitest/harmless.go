package clitest

import (
	"io"
	"strings"
	"testing"

	"holdfast/internal/visible"
)

// forgedLine would look like a word of the program's own.
const (
	forgedLine = "FORGED"
	Hostile    = "x\n" + forgedLine + "\r\n\x1b[2J\x1b]0;t\x07\u009b1A\u202e\u2066\u200b\u2028\xff\x00y"
)

// Harmless fails where text of others moved the cursor, hid, or began a line of its own.
func Harmless(t *testing.T, what string, out io.Reader) {
	t.Helper()
	text, err := io.ReadAll(out)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSuffix(line, "\n")
		if visible.Text(line) != line || strings.HasPrefix(strings.TrimSpace(line), forgedLine) {
			t.Errorf("%s prints %q", what, line)
		}
	}
}
