//go:build slow

package announce

import (
	"bytes"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/p2p/poll"
	"holdfast/vault/news"
)

func TestNamesComeThroughNewsUnchanged(t *testing.T) {
	for _, name := range []string{"device x", "holdfast release undo", "every device with", poll.ErrNoQuorum.Error()} {
		var said bytes.Buffer
		events := []news.News{{Kind: news.NewsEnrolled, Who: name}, {Text: name + " is a new ignore file"}}
		showNews(&cli.App{Err: &said, Verbose: 1}, nil, events)
		for _, want := range []string{"news: machine " + name + " was enrolled", "news: " + name + " is a new ignore file\n"} {
			if !strings.Contains(said.String(), want) {
				t.Errorf("%q is missing in:\n%s", want, &said)
			}
		}
	}
}
