package reference

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestConfigurationReference(t *testing.T) {
	tree := os.DirFS("../../..")
	for _, file := range []struct{ part, dir, name string }{
		{"node.toml", "node/nodeconfig", "Config"},
		{"notify", "internal/notify", "Config"},
		{"roster", "node/policy", "rosterFile"},
		{"allow.toml", "node/policy", "allowFile"},
		{"s3-keys.toml", "bucket/accesskeys", "document"},
		{"log key", "gateway/logbucket", "KeyFile"},
	} {
		table, err := Keys(tree, file.dir, file.name)
		if err != nil {
			t.Fatal(err)
		}
		CheckPart(t, "configuration.md", file.part, table)
	}
	table, err := JobKeys(tree)
	if err != nil {
		t.Fatal(err)
	}
	CheckPart(t, "configuration.md", "jobs", table)
}

// keysIn takes the fields of a configuration, with ' in place of backquotes.
func keysIn(fields string) (string, error) {
	return Keys(fstest.MapFS{
		"a/a.go": {Data: []byte("package a\nconst Mode = \"open\"\ntype C struct {\n" + strings.ReplaceAll(fields, "'", "`") + "\n}")},
		"b/b.go": {Data: []byte("package b\nconst ( Every = 90 * time.Minute; Most = 2 * 512 << 20; N = 120; Sum = N + 1 )")},
	}, "a", "C")
}

func TestDefaultsComeFromConstants(t *testing.T) {
	got, err := keysIn(`
// See docs/spec/format.md#packs. Default: [Mode].
Mode string 'toml:"mode,omitempty"'
Disks []struct {
	Every Duration 'toml:"every"' // Up to [holdfast/b.N] times [holdfast/b.Most]. Default: [holdfast/b.Every].
} 'toml:"disk"' // One disk.`)
	want := strings.ReplaceAll(`| Key | Type | Meaning | Default |
|---|---|---|---|
| 'mode' | text | See [spec/format.md](../spec/format.md#packs). | 'open' |
| '[[disk]]' | tables | One disk. |  |
| 'disk.every' | duration | Up to 120 times '1GiB'. | '90min' |
`, "'", "`")
	if err != nil || got != want {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestKeysThatCannotBeDescribed(t *testing.T) {
	for fields, want := range map[string]string{
		`A string 'toml:"a"'`:                               "needs a toml tag and a comment",
		`A string // Text.`:                                 "needs a toml tag and a comment",
		`A float64 'toml:"a"' // Text.`:                     "is not known",
		`A int 'toml:"a"' // A. Default: [Gone].`:           "no constant",
		`A int 'toml:"a"' // A. Default: [holdfast/b.Sum].`: "no constant",
	} {
		if _, err := keysIn(fields); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, not %q", fields, err, want)
		}
	}
}
