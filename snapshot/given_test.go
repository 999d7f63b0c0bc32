package snapshot

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A long list of files is named by its folders, and a short one as it was given.
func TestNamed(t *testing.T) {
	var many, long []string
	for i := range maxPaths + 1 {
		many = append(many, fmt.Sprintf("/srv/%d/%d", i%100, i))
	}
	for i := range 3000 {
		long = append(long, fmt.Sprintf("/srv/%s/%d/x", strings.Repeat("n", 2000), i))
	}
	for name, c := range map[string]struct {
		given  []string
		within bool
		want   int
		first  string
	}{
		"short":             {[]string{"/srv/b", "/srv/a"}, false, 2, "/srv/b"},
		"many":              {many, true, 100, "/srv/0"},
		"many, and a top":   {append(many, "/x"), true, 1, "/"},
		"long names":        {long, true, 1, "/srv/" + strings.Repeat("n", 2000)},
		"as many as may be": {many[1:], false, maxPaths, many[1]},
	} {
		got, within := Named(slices.Clone(c.given))
		if within != c.within || len(got) != c.want || got[0] != c.first {
			t.Errorf("%s: %d paths, the first %.20q, within: %v", name, len(got), got[0], within)
		}
	}
}
