package snapshot

import (
	"slices"
	"testing"
)

func TestFoldPaths(t *testing.T) {
	for _, c := range []struct {
		a, b []string
		same bool
	}{
		{[]string{`c:\shop`}, []string{`C:\Shop`}, true},
		{[]string{`C:\a`, `C:\B`}, []string{`C:\A`, `C:\b`}, true},
		{[]string{`\\NAS\Shop\Data`}, []string{`\\nas\shop\Data`}, true},
		{[]string{`\\nas\shop\Data`}, []string{`\\nas\shop\data`}, false},
		{[]string{`C:\Ä`}, []string{`c:\ä`}, true},
		{[]string{`C:\Shop`}, []string{`D:\Shop`}, false},
		{[]string{"/srv/Shop"}, []string{"/srv/shop"}, false},
		{[]string{`/C:\Shop`}, []string{`/c:\shop`}, false},
	} {
		if slices.Equal(FoldPaths(c.a), FoldPaths(c.b)) != c.same {
			t.Errorf("%q and %q: want the same: %v", c.a, c.b, c.same)
		}
	}
}

func TestPatternOnAShare(t *testing.T) {
	if got, want := fromWindows(`!\\nas\shop\Cache`), "!"+PathIn(`\\nas\shop\Cache`); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
