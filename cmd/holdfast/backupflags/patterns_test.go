//go:build slow && unix

package backupflags

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
)

func TestPatternsMayBeginWithTheHomeFolder(t *testing.T) {
	t.Setenv("HOME", "/home/a[1]")
	m, _, err := Excludes(new(cli.App), Settings{Exclude: []string{"~/tmp", "$HOME/*.o", "!${HOME}/keep.o", "~", "~$*", "$RECYCLE.BIN"}})
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{
		"home/a[1]/tmp": true, "home/a[1]/x.o": true, "srv/~$letter": true, "srv/$RECYCLE.BIN": true,
		"home/a[1]/keep.o": false, "home/a[1]": false, "home/a1/tmp": false, "srv/tmp": false,
	} {
		if m.Excludes(path) != want {
			t.Errorf("%s is excluded: %v", path, !want)
		}
	}
}

func TestPatternThatCannotKeepFilesInFoldersIsNamed(t *testing.T) {
	for patterns, warns := range map[string]bool{"* !*.psd": true, "*.o !*.keep.o": false, "* !docs !docs/**": false} {
		var said strings.Builder
		if _, _, err := Excludes(&cli.App{Err: &said}, Settings{Exclude: strings.Fields(patterns)}); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(said.String(), "--files-from") != warns {
			t.Errorf("%s: %q", patterns, said.String())
		}
	}
}
