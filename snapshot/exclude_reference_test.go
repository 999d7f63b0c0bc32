package snapshot

import (
	"slices"
	"strings"

	"holdfast/snapshot/treepath"
)

// plainMatcher is the definition of a Matcher: it asks each pattern about each path, and remembers only which were of use.
type plainMatcher struct {
	patterns []pattern
	used     []bool
}

func plainOf(m *Matcher) *plainMatcher {
	return &plainMatcher{m.patterns, make([]bool, len(m.patterns))}
}

func (p pattern) namesOf(path string) []string {
	if p.fold {
		path = lower(path)
	}
	return treepath.Split(path)
}

// fits reports whether some of the pattern's elements match the first names: all of them, or also fewer.
func (p pattern) fits(elements, names []string, whole bool) bool {
	switch {
	case len(elements) == 0:
		return !whole || len(names) == 0
	case elements[0] == "**" && p.fits(elements[1:], names, whole):
		return true
	case len(names) == 0:
		return false
	case elements[0] == "**":
		return p.fits(elements, names[1:], whole)
	}
	return p.matches(elements[0], names[0]) && p.fits(elements[1:], names[1:], whole)
}

// plainMatch tries the first n elements at every place where the pattern may begin.
func (p pattern) plainMatch(n int, path string, whole bool) bool {
	elements := p.elements()[:n]
	if !p.anchored {
		elements = slices.Concat([]string{"**"}, elements)
	}
	return p.fits(elements, p.namesOf(path), whole)
}

func (p pattern) matchesItself(path string) bool { return p.plainMatch(len(p.elements()), path, true) }

func (p pattern) below(folder string) bool {
	if !p.anchored {
		return true
	}
	for i, name := range p.namesOf(folder) {
		if i >= len(p.elements()) || p.elements()[i] == "**" {
			return true
		}
		if !p.matches(p.elements()[i], name) {
			return false
		}
	}
	return true
}

func (p pattern) reaches(folder string) bool {
	if p.stars {
		return true
	}
	for n := range len(p.elements()) {
		hasBegun := p.anchored || n > 0
		if hasBegun && p.plainMatch(n, folder, true) {
			return true
		}
	}
	return false
}

func (p pattern) enters(folder string) bool {
	return p.anchored && p.reaches(folder) && p.below(folder)
}

func (p pattern) empties(folder string) bool {
	return !p.negated && p.lastElement() == "*" && p.matchesItself(folder+"/*")
}

func (m *plainMatcher) any(f func(pattern) bool) bool { return slices.ContainsFunc(m.patterns, f) }

func (m *plainMatcher) match(path string, whole bool) (meant bool) {
	for i, p := range m.patterns {
		if p.plainMatch(len(p.elements()), path, whole) {
			m.used[i] = m.used[i] || meant || !p.negated
			meant = !p.negated
		}
	}
	return meant
}

func (m *plainMatcher) Match(path string) bool       { return m.match(path, false) }
func (m *plainMatcher) MatchItself(path string) bool { return m.match(path, true) }

func (m *plainMatcher) Excludes(path string) bool {
	return slices.ContainsFunc(slices.Collect(treepath.Upward(path)), m.MatchItself)
}

func (m *plainMatcher) Below(folder string) bool {
	return m.any(func(p pattern) bool { return !p.negated && p.below(folder) })
}

func (m *plainMatcher) Enters(folder string) bool {
	return m.any(func(p pattern) bool { return !p.negated && p.enters(folder) })
}

func (m *plainMatcher) Empties(folder string) bool {
	return m.any(func(p pattern) bool { return p.empties(folder) })
}

func (m *plainMatcher) TakesBackIn(folder string, unanchored bool) bool {
	return m.any(func(p pattern) bool {
		counts := p.anchored || unanchored
		return p.negated && counts && p.below(folder)
	})
}

func (m *plainMatcher) EmptiesFromAbove(folder string) string {
	for i, p := range m.patterns {
		if !p.stars || !p.empties(folder) || p.empties("") || !p.matchesItself(folder) {
			continue
		}
		m.used[i] = true
		if !slices.ContainsFunc(m.patterns[i+1:], func(later pattern) bool { return later.negated && later.enters(folder) }) {
			return p.text
		}
	}
	return ""
}

func (m *plainMatcher) LastMatch(path string) string {
	for _, p := range slices.Backward(m.patterns) {
		if p.matchesItself(path) {
			return p.text
		}
	}
	return ""
}

func (m *plainMatcher) AsksAbout(folder string) bool {
	for i, p := range m.patterns {
		if !m.used[i] && !p.negated && p.reaches(folder) {
			return true
		}
	}
	return false
}

func (m *plainMatcher) LeftOut(folder string) {
	for i, p := range m.patterns {
		if !p.negated && p.reaches(folder) {
			m.used[i] = true
		}
	}
}

func (m *plainMatcher) Unmatched() (texts []string) {
	for i, p := range m.patterns {
		if !m.used[i] {
			texts = append(texts, p.text)
		}
	}
	return texts
}

func (p pattern) elements() []string { return strings.Split(p.path, "/") }
