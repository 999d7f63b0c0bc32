package bucketcmd

import (
	"encoding/json"
	"io"

	"holdfast/cmd/holdfast/cli"
)

// printLines returns an output for a task, whose JSON lines go to show. Done waits until all are printed.
func printLines(a *cli.App, show func(*cli.App, *json.Decoder) error) (_ io.Writer, done func()) {
	lines, sent := io.Pipe()
	printed := make(chan struct{})
	go func() {
		defer close(printed)
		a.Buffered(func() { lines.CloseWithError(show(a, json.NewDecoder(lines))) })
	}()
	return sent, func() {
		_ = sent.Close() // it never fails
		<-printed
	}
}
