package snapshot

import (
	"path"
	"testing"
)

func TestElementMatchesAsInPackagePath(t *testing.T) {
	for _, pat := range []string{"", "*", "*.go", "a?", "?ä", "[ab]", "*[^a].go", `a\*`, `\a\b`, `*\\`, `[\]]b`, "a]", "*a*b"} {
		for _, name := range []string{"", "a", "ab", "aä", "a.go", "b.go", "a*", `a\`, "]b", "a]", "\xffb"} {
			if want, _ := path.Match(pat, name); matchElement(pat, name) != want {
				t.Errorf("%q on %q: want %v", pat, name, want)
			}
		}
	}
}
