package snapshot

import (
	"strings"
	"testing"

	"holdfast/snapshot/treepath"
)

func FuzzStepsAgreeWithMatch(f *testing.F) {
	for _, patterns := range []string{"*.PDF", "/a/b", "/b", "a/**/c.pdf", "/a/**", "**", "a,!b,*.pdf", "b/a", "[!a]"} {
		f.Add(patterns, "a/b/a/c.pdf", false)
		f.Add(patterns, "A/a/B/c.pdf", true)
	}
	f.Fuzz(func(t *testing.T, patterns, path string, fold bool) {
		m, err := NewMatcher(strings.Split(patterns, ","), nil)
		if fold {
			m, err = NewMatcher(nil, strings.Split(patterns, ","))
			path = strings.ToValidUTF8(path, "") // Match folds less if any element is not text
		}
		if err != nil {
			return
		}
		state, at := m.Start(), ""
		for _, name := range treepath.Split(treepath.Join(path)) {
			at += "/" + name
			next, meant := m.Step(state, name)
			if meant != m.Match(at) || meant && !state.Alive() {
				t.Fatalf("%q: meant %v, alive %v", at, meant, state.Alive())
			}
			state = next
		}
	})
}
