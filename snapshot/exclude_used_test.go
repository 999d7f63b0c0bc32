package snapshot

import (
	"strings"
	"testing"
)

func TestPatternFrom(t *testing.T) {
	for pattern, want := range map[string]string{
		"./tmp": "/srv/a [1]/tmp", "../tmp/*": "/srv/tmp/*", "!./tmp": "!/srv/a [1]/tmp", ".//x": "/srv/a [1]/x", "../../../../x": "/x",
		"tmp": "tmp", "/tmp": "/tmp", "*.o": "*.o", "./": "./", ".": ".", "../..": "../..", ".git": ".git", "!tmp": "!tmp",
	} {
		want = strings.Replace(want, "[1]", `\[1]`, 1)
		if got := PatternFrom("/srv/a [1]", pattern); got != want {
			t.Errorf("%q means %q, want %q", pattern, got, want)
		}
	}
	m := matcher(t, PatternFrom("/srv/a [1]*", "./tmp"))
	if !m.Match("/srv/a [1]*/tmp/x") || m.Match("/srv/a [1]*/shop/tmp") || m.Match("/srv/a 1/tmp") {
		t.Error("a name with wildcards is not matched as it is")
	}
}

// On Windows people type folders with backslashes: *\log means folders of that name, and not catalog.
func TestPatternOfWindows(t *testing.T) {
	for pattern, want := range map[string]string{
		`*\log`: "*/log", `C:\shop\*.tmp`: "/C/shop/*.tmp", `!d:\shop\`: "!/d/shop/", `.\tmp`: "./tmp", "*.o": "*.o", "C:": "/C/", `a/b\c`: "a/b/c",
	} {
		if got := fromWindows(pattern); got != want {
			t.Errorf("%q means %q, want %q", pattern, got, want)
		}
	}
}
