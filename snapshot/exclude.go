package snapshot

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"holdfast/snapshot/treepath"
)

// Matcher decides by patterns which paths are meant. Paths begin with a slash and
// use slashes. A pattern is split at slashes; each element is matched as by
// path.Match, and ** stands for any number of elements, also none. [!a] is [^a], as in a shell.
//
//   - A pattern that begins with a slash is matched from the root; any other may
//     begin at any element: `*.o`, `node_modules`, `cache/tmp`.
//   - A path is meant when the pattern matches it or one of its parents, so a
//     directory brings what is in it.
//   - A ** at the end stands for at least one element: `/tmp/**` is what lies in
//     /tmp, not /tmp itself.
//   - A pattern that begins with ! takes back what the patterns before it matched.
//     It does not bring back what lies in a directory that is excluded itself.
//   - An element also matches the names that are shown as it is typed: its brackets
//     may be characters, and its accents in either Unicode form.
//
// The nil Matcher means nothing.
type Matcher struct {
	patterns []pattern
}

type pattern struct {
	elements []string
	anchored bool
	negated  bool
	fold     bool // without regard to case
	stars    bool // holds **
	text     string
	used     *atomic.Bool            // see Unmatched
	shown    map[string]shownElement // by element, for those that have further readings
}

// NewMatcher compiles patterns; those of folded ignore case, and come after the
// others. The error is an ErrPattern that names the pattern.
func NewMatcher(exact, folded []string) (*Matcher, error) {
	m := &Matcher{}
	for _, s := range exact {
		if err := m.add(s, false); err != nil {
			return nil, err
		}
	}
	for _, s := range folded {
		if err := m.add(s, true); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// Append adds the patterns of another Matcher after those of m.
func (m *Matcher) Append(later *Matcher) { m.patterns = append(m.patterns, later.patterns...) }

func (m *Matcher) add(s string, fold bool) error {
	p := pattern{fold: fold, text: s, used: new(atomic.Bool)}
	rest, negated := strings.CutPrefix(s, "!")
	p.negated = negated
	p.anchored = strings.HasPrefix(rest, "/")
	if fold {
		rest = lower(rest)
	}
	for text := range strings.SplitSeq(rest, "/") {
		if text == "" || text == "." {
			continue
		}
		e := caretSets(text)
		if _, err := path.Match(e, ""); err != nil && strings.Contains(e, "[") {
			return fmt.Errorf("%w: %q; write [[] for a bracket that is part of a name", ErrPattern, s)
		} else if err != nil {
			return fmt.Errorf("%w: %q", ErrPattern, s)
		}
		p.readAsShown(e, text)
		p.elements = append(p.elements, e)
		p.stars = p.stars || e == "**"
	}
	if len(p.elements) == 0 {
		return fmt.Errorf("%w: %q names nothing", ErrPattern, s)
	}
	if p.elements[len(p.elements)-1] == "**" {
		p.elements = append(p.elements, "*")
	}
	m.patterns = append(m.patterns, p)
	return nil
}

// caretSets writes the sets of an element that shells begin with [! as path.Match knows them.
func caretSets(e string) string {
	p := []byte(e)
	for i, in := 0, false; i < len(p); i++ {
		switch {
		case p[i] == '\\':
			i++
		case in:
			in = p[i] != ']'
		case p[i] == '[':
			in = true
			if strings.HasPrefix(e[i:], "[!") && !strings.HasPrefix(e[i:], "[!]") {
				p[i+1] = '^'
			}
		}
	}
	return string(p)
}

// Empty reports whether there is no pattern at all.
func (m *Matcher) Empty() bool { return m == nil || len(m.patterns) == 0 }

// Match reports whether the path is meant: the last pattern that matches decides.
func (m *Matcher) Match(name string) bool { return m.match(name, false) }

// Excludes reports whether a walk from the root leaves a path out. Unlike with Match, a pattern
// that takes back a folder does not take back what other patterns match inside it.
func (m *Matcher) Excludes(name string) bool {
	for p := range treepath.Upward(name) {
		if m.MatchItself(p) {
			return true
		}
	}
	return false
}

// Empties reports whether a pattern such as /home/* matches any name in a folder.
func (m *Matcher) Empties(folder string) bool {
	return m != nil && slices.ContainsFunc(m.patterns, func(p pattern) bool {
		name := folder + "/*"
		if p.fold {
			name = lower(name)
		}
		return !p.negated && p.elements[len(p.elements)-1] == "*" && p.match(treepath.Split(name), true)
	})
}

// EmptiesFromAbove returns a pattern such as /mnt/** that matches a folder and all in it, or "".
// A bare ** does not count: it is meant for the given folders.
func (m *Matcher) EmptiesFromAbove(folder string) string {
	for i, p := range m.patterns {
		one, later := Matcher{[]pattern{p}}, Matcher{m.patterns[i+1:]}
		if p.stars && one.Empties(folder) && !one.Empties("") && one.MatchItself(folder) && !later.selectsIn(folder) {
			return p.text
		}
	}
	return ""
}

// TakesBackIn reports whether a pattern that begins with ! could match something in a folder.
// One that is not anchored could in every folder, and counts only with unanchored.
func (m *Matcher) TakesBackIn(folder string, unanchored bool) bool {
	return m != nil && slices.ContainsFunc(m.patterns, func(p pattern) bool {
		name := folder
		if p.fold {
			name = lower(name)
		}
		return p.negated && (p.anchored || unanchored) && p.below(treepath.Split(name))
	})
}

// selectsIn reports whether a pattern that begins with !/ names something inside a folder. One that
// names the folder itself, or one above it, brings back none of its content.
func (m *Matcher) selectsIn(folder string) bool {
	return m != nil && slices.ContainsFunc(m.patterns, func(p pattern) bool {
		one := Matcher{[]pattern{p}}
		return one.TakesBackIn(folder, false) && (p.stars || len(p.elements) > len(treepath.Split(folder)))
	})
}

// MatchItself does not look at parents: for a walk that has left out what is in
// excluded directories, and was told to go on in one of them.
func (m *Matcher) MatchItself(name string) bool { return m.match(name, true) }

func (m *Matcher) match(name string, whole bool) bool {
	if m.Empty() {
		return false
	}
	exact := treepath.Split(name)
	var folded []string
	meant := false
	for i := range m.patterns {
		p := &m.patterns[i]
		if p.negated != meant && (p.negated || p.used.Load()) {
			continue // it could not change anything
		}
		elements := exact
		if p.fold {
			if folded == nil {
				folded = treepath.Split(lower(name))
			}
			elements = folded
		}
		if p.match(elements, whole) {
			p.used.Store(true)
			meant = !p.negated
		}
	}
	return meant
}

// Below reports whether something in the directory of that path could be meant.
// It is true when in doubt.
func (m *Matcher) Below(name string) bool {
	if m.Empty() {
		return false
	}
	for i := range m.patterns {
		p := &m.patterns[i]
		if p.negated {
			continue
		}
		elements := treepath.Split(name)
		if p.fold {
			elements = treepath.Split(lower(name))
		}
		if p.below(elements) {
			return true
		}
	}
	return false
}

// match tries the pattern at every place where it may begin.
func (p *pattern) match(elements []string, whole bool) bool {
	if p.anchored {
		return p.matchFrom(elements, whole)
	}
	for i := range elements {
		if p.matchFrom(elements[i:], whole) {
			return true
		}
	}
	return false
}

// matchFrom reports whether the pattern matches the first elements: the whole of
// them, or also fewer.
func (p *pattern) matchFrom(elements []string, whole bool) bool {
	if p.stars {
		return p.matchStars(elements, whole)
	}
	if len(p.elements) > len(elements) || whole && len(p.elements) < len(elements) {
		return false
	}
	for i, pat := range p.elements {
		if !p.matches(pat, elements[i]) {
			return false
		}
	}
	return true
}

// matchStars does the same with **. It keeps the set of pattern positions that are
// reached, so that many ** cost no more than one.
func (p *pattern) matchStars(elements []string, whole bool) bool {
	pat := p.elements
	at := make([]bool, len(pat)+1)
	at[0] = true
	open(pat, at)
	for _, e := range elements {
		if at[len(pat)] && !whole {
			return true
		}
		next := make([]bool, len(pat)+1)
		alive := false
		for i, here := range at[:len(pat)] {
			switch {
			case !here:
			case pat[i] == "**":
				next[i], alive = true, true
			case p.matches(pat[i], e):
				next[i+1], alive = true, true
			}
		}
		if !alive {
			return false
		}
		open(pat, next)
		at = next
	}
	return at[len(pat)]
}

// open moves over every ** that is reached: it may stand for nothing.
func open(pat []string, at []bool) {
	for i, e := range pat {
		if at[i] && e == "**" {
			at[i+1] = true
		}
	}
}

func (p *pattern) below(elements []string) bool {
	if !p.anchored {
		return true
	}
	for i, e := range elements {
		if i >= len(p.elements) || p.elements[i] == "**" {
			return true
		}
		if !p.matches(p.elements[i], e) {
			return false
		}
	}
	return true
}

// matchElement: a pattern was compiled, so there is no error.
func matchElement(pat, name string) bool {
	// path.Match tries a star at every position, and most names differ at the end.
	if !strings.HasSuffix(name, pat[strings.LastIndexAny(pat, `*?]\`)+1:]) {
		return false
	}
	ok, err := path.Match(pat, name)
	return ok && err == nil
}

// lower folds case; names that are not UTF-8 only in their ASCII letters, so that
// their other bytes stay apart.
func lower(s string) string {
	if utf8.ValidString(s) {
		return strings.ToLower(s)
	}
	b := []byte(s)
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			b[i] = c + 'a' - 'A'
		}
	}
	return string(b)
}
