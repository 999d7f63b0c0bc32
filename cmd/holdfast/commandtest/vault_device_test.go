//go:build slow

package commandtest

import (
	"encoding/json"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/root"
)

// A carrier hands the owner its own join request under the machine's name. The key that the machine
// has printed shows that, before the words are read.
func TestSwappedJoinRequest(t *testing.T) {
	dir := t.TempDir()
	t.Setenv(cli.EnvHome, dir)
	request := func(file string) string {
		var out strings.Builder
		var said struct{ Device string }
		root.Execute(t.Context(), []string{"vault", "join", "--json", "--device", "web", "--request", filepath.Join(dir, file)}, &cli.App{Out: &out, Err: io.Discard})
		if err := json.Unmarshal([]byte(out.String()), &said); err != nil {
			t.Fatal(err)
		}
		return said.Device
	}
	key := request("true")
	request("swapped")
	const refused, warned, wentOn = "is from another machine", "--device was not given", "no-kit"
	for _, c := range []struct {
		file, device string
		want         []string
	}{{"swapped", key, []string{refused}}, {"true", key, []string{wentOn}}, {"swapped", "", []string{warned, wentOn}}} {
		args := []string{"vault", "device", "add", filepath.Join(dir, c.file), "--rights", "read", "--phrase-file", filepath.Join(dir, wentOn)}
		if c.device != "" {
			args = append(args, "--device", c.device)
		}
		var said strings.Builder
		root.Execute(t.Context(), args, &cli.App{Out: io.Discard, Err: &said})
		for _, text := range []string{refused, warned, wentOn} {
			if strings.Contains(said.String(), text) != slices.Contains(c.want, text) {
				t.Errorf("%+v, %q: %s", c, text, &said)
			}
		}
	}
}
