package offsitecmd

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/offsite/remote"
)

func TestTypedKeyIsNeverKeptSilently(t *testing.T) {
	at, err := remote.ParseAddress("s3:https://s3.example.com/shop-copy")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		answer    string
		yes, kept bool
	}{{answer: "y\n", kept: true}, {answer: "n\n"}, {answer: "\n"}, {yes: true, kept: true}} {
		var said strings.Builder
		a := adding{App: &cli.App{In: strings.NewReader(c.answer), Err: &said, Quiet: true}, AddOptions: fromcopy.AddOptions{Yes: c.yes}}
		kept, err := a.mayKeepTypedKey(t.Context(), at)
		if err != nil || kept != c.kept || !strings.Contains(said.String(), "administrator's") {
			t.Errorf("%+v: kept %t, error %v, after %q", c, kept, err, said.String())
		}
	}
}
