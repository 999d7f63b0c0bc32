package snapshot

import (
	"slices"
	"strings"

	"holdfast/internal/visible"
	"holdfast/snapshot/treepath"
)

// shows reports whether an element of the pattern is a name as it is shown.
func (p pattern) shows(element, name string) bool {
	if p.fold {
		name = lower(name)
	}
	return visible.Shows(element, name)
}

// foldingPaths returns a matcher whose patterns from the root ignore case, as paths do on Windows. The two
// matchers share the record of which patterns were used.
func (m *Matcher) foldingPaths() *Matcher {
	out := &Matcher{}
	for i, p := range m.patterns {
		if !p.anchored || p.fold || out.add(p.text, true) != nil {
			out.patterns = append(out.patterns, p)
		}
		out.patterns[i].used = p.used
	}
	return out
}

// ForThisSystem returns m, in which anchored patterns ignore case if the system's paths do.
func (m *Matcher) ForThisSystem() *Matcher {
	if ignoresCase {
		return m.foldingPaths()
	}
	return m
}

// WithoutTops returns m with one of the folders tops cut from the start of each anchored pattern.
// A folder is cut only if isAbsent reports that the tree has nothing with the name of its first element.
func (m *Matcher) WithoutTops(tops []string, isAbsent func(name string) bool) *Matcher {
	patterns := slices.Clone(m.patterns)
	for i, p := range patterns {
		for _, top := range tops {
			prefix := treepath.Split(top)
			n := len(prefix)
			elements := strings.SplitN(p.path, "/", n+1)
			if !p.anchored || n == 0 || n >= len(elements) || !slices.EqualFunc(elements[:n], prefix, p.shows) {
				continue
			}
			if isAbsent(prefix[0]) {
				patterns[i].path = elements[n]
				break
			}
		}
	}
	return &Matcher{patterns: patterns}
}
