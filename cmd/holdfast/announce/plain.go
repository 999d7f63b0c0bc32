package announce

import (
	"strings"

	"holdfast/cmd/holdfast/cli"
)

// Plain rewords a text of this package for a terminal. Pipes, JSON and alarms keep the released words.
// It must not be given a request's reason or a path, which it could change.
func Plain(text string) string {
	for _, begin := range [][2]string{{"device ", "machine "}, {"a device ", "a machine "}} {
		if rest, ok := strings.CutPrefix(text, begin[0]); ok {
			text = begin[1] + rest
		}
	}
	return strings.NewReplacer(
		"every device with", "every machine with",
		"holdfast release undo", "holdfast trash undo",
	).Replace(text)
}

// ForErr returns a text of this package in the words that standard error gets.
func ForErr(a *cli.App, text string) string { return a.ErrWords(text, Plain(text)) }

// ForOut returns a text of this package in the words that standard output gets.
func ForOut(a *cli.App, text string) string { return a.OutWords(text, Plain(text)) }
