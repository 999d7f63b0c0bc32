//go:build slow

package backupflags

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/jobs"
)

func jobOf(t *testing.T, keys string) jobs.Job {
	t.Helper()
	file := filepath.Join(t.TempDir(), jobs.FileName)
	if err := os.Chmod(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte("[jobs.shop]\n"+keys), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := jobs.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	return c.Jobs[0]
}

func TestKeysMeanWhatFlagsMean(t *testing.T) {
	for keys, line := range map[string][]string{
		"":                               nil,
		"files-from = ['a', 'b']":        {"--files-from=a", "--files-from=b"},
		"read-from = 'a'":                {"--read-from=a"},
		"host = 'a'":                     {"--host=a"},
		"tags = ['a,b', 'c']":            {"--tag=a,b", "--tag=c"},
		"iexclude = 'a'\nexclude = '!b'": {"--iexclude=a", "--exclude=!b"},
		"exclude-file = 'a'":             {"--exclude-file=a"},
		"exclude-if-present = 'a'":       {"--exclude-if-present=a"},
		"ignore-file = 'a'":              {"--ignore-file=a"},
		"exclude-caches = true":          {"--exclude-caches"},
		"one-file-system = true":         {"--one-file-system"},
		"allow-empty = true":             {"--allow-empty"},
		"sqlite = false":                 {"--sqlite=false"},
		"small-chunks = false":           {"--small-chunks=false"},
		"small-chunks = true":            {"--small-chunks"},
		"without-dump = 'a'":             {"--without-dump=a"},
		"force = true":                   {"--force"},
		"metrics-textfile = 'a'":         {"--metrics-textfile=a"},
		"limit-upload = '1MB'":           {"--limit-upload=1MB"},
		"limit-download = '10Mbit'":      {"--limit-download=10Mbit"},
	} {
		var byKeys, byFlags cli.App
		got, err := OfJob(&byKeys, jobOf(t, "paths = 'data'\n"+keys))
		if err != nil {
			t.Fatal(err)
		}
		var want Settings
		var c cobra.Command
		want.Add(&byFlags, &c)
		if err := c.ParseFlags(append([]string{"--tag=job:shop"}, line...)); err != nil {
			t.Fatal(err)
		}
		if err := want.Finish([]string{"data"}); err != nil {
			t.Fatal(err)
		}
		want.Origin, want.smallChunks = got.Origin, got.smallChunks
		if !reflect.DeepEqual(got, want) || byKeys.Up != byFlags.Up || byKeys.Down != byFlags.Down {
			t.Errorf("%q: got %+v, want %+v", keys, got, want)
		}
	}
}

func TestErrorNamesTheFlagOrTheKey(t *testing.T) {
	j := jobOf(t, "paths = 'data'\nread-from = '='")
	for want, from := range map[string]Origin{"--read-from": {}, "read-from": {Job: &j}} {
		want += ` "=" names no folder; give SNAPSHOT or LIVE=SNAPSHOT`
		if _, err := ReadFrom(from, []string{"="}, []string{"data"}); err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
