package snapshot

import (
	"path/filepath"
	"slices"
	"testing"
)

const composed, decomposed = "M\u00fcller", "Mu\u0308ller"

func TestPatternsMatchAsShown(t *testing.T) {
	for _, c := range []struct{ pattern, yes, no string }{
		{"Tax [2025].pdf", "/d/Tax [2025].pdf", "/d/Tax [2].pdf"},
		{"Tax [2025].pdf", "/d/Tax 2.pdf", "/d/Tax 2025.pdf"},
		{"/[!old]/*[1]*", "/[!old]/a[1].txt", "/[!old]/a.txt"},
		{"a[*]", "/a*", "/a[b]"},
		{"a[[]1", "/a[1", "/a1"},
		{composed + "*", "/" + decomposed + ".pdf", "/Muller.pdf"},
		{"/" + decomposed + "/**/" + composed, "/" + composed + "/x/" + decomposed, "/x/" + composed},
		{"M?ller", "/" + decomposed, "/Mller"},
		{`a\nb`, "/a\nb", "/a\tb"},
		{`a\*`, "/a*", `/a\b`},
	} {
		if m := matcher(t, c.pattern); !m.Match(c.yes) || m.Match(c.no) || !m.Below(filepath.ToSlash(filepath.Dir(c.yes))) {
			t.Errorf("%+q: %v for %+q, %v for %+q", c.pattern, m.Match(c.yes), c.yes, m.Match(c.no), c.no)
		}
	}
	m := matcher(t, "a", "b", "!a", "!c")
	m.Step(m.Start(), "a")
	if got := m.Unmatched(); !slices.Equal(got, []string{"b", "!c"}) {
		t.Errorf("unmatched: %q", got)
	}
}
