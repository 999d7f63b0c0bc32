//go:build slow

package backupcmd

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
)

// A path is what a line says; it is a comment, or has spaces around it, only if there is no
// such file.
func TestListedPaths(t *testing.T) {
	there := []string{"#urgent", "b", "ends ", " begins", "# both", "a", "\xff", "x\ny", "data/"}
	exists := func(path string) bool { return slices.Contains(there, path) }
	wide := func(s string) string {
		var out []byte
		for _, u := range utf16.Encode([]rune(s)) {
			out = append(out, byte(u), byte(u>>8))
		}
		return string(out)
	}
	for text, want := range map[string][]string{
		"#urgent\nb\n":                     {"#urgent", "b"},
		"# a comment\n\n  b  \r\n#x\ngone": {"b", "gone"},
		"ends \n begins\n  # both\n":       {"ends ", " begins", "# both"},
		"\ufeffb\n":                        {"b"},
		"\xff\ndata/":                      {"\xff", "data/"},
		"./#x\x00x\ny\x00ends ":            {"./#x", "x\ny", "ends "},
		"a\x00b\x00c\x00":                  {"a", "b", "c"},
		wide("\ufeffsrv/a\r\nb"):           {"srv/a", "b"},
		" \n#\n":                           nil,
		"\"b\"\n'a'\n\"gone\"\n\"\n":       {"b", "a", `"gone"`, `"`},
	} {
		if got := listedPaths([]byte(text), exists); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// Paths of a list are told from those that were given by themselves.
func TestPathsFrom(t *testing.T) {
	t.Chdir(t.TempDir())
	a := cli.App{In: strings.NewReader("/srv/b\n/srv/link/\n/srv/c\n")}
	paths, listed, err := PathsFrom(&a, backupflags.Origin{}, []string{"/srv/c"}, []string{"-"})
	if err != nil || !slices.Equal(paths, []string{"/srv/c", "/srv/b", "/srv/link/", "/srv/c"}) || !slices.Equal(listed, []string{"/srv/b"}) {
		t.Errorf("%q, of a list: %q, %v", paths, listed, err)
	}
	if _, _, err := PathsFrom(&a, backupflags.Origin{}, []string{"-"}, nil); err == nil {
		t.Error("- is taken for a path")
	}
}

func TestAListInUTF16WithoutItsMarkIsRefused(t *testing.T) {
	a := cli.App{In: strings.NewReader("/srv/a\r\n/\x00b\x00\r\x00\n\x00")}
	if paths, _, err := PathsFrom(&a, backupflags.Origin{}, nil, []string{"-"}); err == nil || !strings.Contains(err.Error(), "as UTF-8") {
		t.Errorf("%q, %v", paths, err)
	}
}

func TestEmptyListBesideOtherPaths(t *testing.T) {
	var said strings.Builder
	a := cli.App{In: strings.NewReader("# nothing\n"), Err: &said}
	paths, _, err := PathsFrom(&a, backupflags.Origin{}, []string{"/srv/c"}, []string{"-"})
	if err != nil || len(paths) != 1 || !strings.Contains(said.String(), "warning: --files-from: - names no path") {
		t.Errorf("%q, %v, said %q", paths, err, said.String())
	}
}
