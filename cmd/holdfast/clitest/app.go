package clitest

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
)

func New() (a *cli.App, out, err *bytes.Buffer) {
	out, err = new(bytes.Buffer), new(bytes.Buffer)
	return &cli.App{In: strings.NewReader(""), Out: Locked(out), Err: Locked(err)}, out, err
}

// Lines reads JSON lines.
func Lines(t *testing.T, b *bytes.Buffer) (all []map[string]any) {
	t.Helper()
	for line := range strings.Lines(b.String()) {
		var fields map[string]any
		if err := json.Unmarshal([]byte(line), &fields); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		if fields["v"] != float64(cli.JSONVersion) || fields["message_type"] == nil {
			t.Errorf("%q has no version or type", line)
		}
		all = append(all, fields)
	}
	return all
}

func Noise(size int) []byte {
	p := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(p)
	return p
}
