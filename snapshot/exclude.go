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
// The nil Matcher means nothing. Its questions are safe for concurrent use, and cheapest in the order of a walk.
type Matcher struct {
	patterns []pattern
	index    atomic.Pointer[patternIndex] // made by the first question
}

// pattern is small, and mostly shares the bytes of its text: a list may have a million.
type pattern struct {
	text     string
	path     string       // its elements as they were typed, with one slash between two
	used     *atomic.Bool // see Unmatched
	anchored bool
	negated  bool
	fold     bool // without regard to case
	stars    bool // holds **
	asShown  bool // some element has further readings
}

// NewMatcher compiles patterns; those of folded ignore case, and come after the
// others. The error is an ErrPattern that names the pattern.
func NewMatcher(exact, folded []string) (*Matcher, error) {
	m := &Matcher{patterns: make([]pattern, 0, len(exact)+len(folded))}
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
func (m *Matcher) Append(later *Matcher) {
	m.patterns = append(m.patterns, later.patterns...)
	m.index.Store(nil)
}

func (m *Matcher) indexed() *patternIndex {
	if m.index.Load() == nil {
		m.index.CompareAndSwap(nil, newPatternIndex(m.patterns))
	}
	return m.index.Load()
}

func (m *Matcher) add(s string, fold bool) error {
	p, err := parsePattern(s, fold)
	if err != nil {
		return err
	}
	p.used = new(atomic.Bool)
	m.patterns = append(m.patterns, p)
	return nil
}

// parsePattern sets all but used.
func parsePattern(s string, fold bool) (pattern, error) {
	rest, negated := strings.CutPrefix(s, "!")
	p := pattern{text: s, fold: fold, negated: negated, anchored: strings.HasPrefix(rest, "/")}
	if fold {
		rest = lower(rest)
	}
	p.path = withoutEmptyElements(rest)
	if p.path == "" {
		return p, fmt.Errorf("%w: %q names nothing", ErrPattern, s)
	}
	for e := range strings.SplitSeq(p.path, "/") {
		if _, err := path.Match(caretSets(e), ""); err != nil && strings.Contains(e, "[") {
			return p, fmt.Errorf("%w: %q; write [[] for a bracket that is part of a name", ErrPattern, s)
		} else if err != nil {
			return p, fmt.Errorf("%w: %q", ErrPattern, s)
		}
		p.asShown = p.asShown || isAmbiguous(e)
		p.stars = p.stars || e == "**"
	}
	if p.lastElement() == "**" {
		p.path += "/*"
	}
	return p, nil
}

// withoutEmptyElements drops the slashes at the ends of a path, doubled ones, and each element that is a dot.
func withoutEmptyElements(path string) string {
	isEmpty := func(e string) bool { return e == "" || e == "." }
	path = strings.Trim(path, "/")
	for e := range strings.SplitSeq(path, "/") {
		if isEmpty(e) {
			return strings.Join(slices.DeleteFunc(strings.Split(path, "/"), isEmpty), "/")
		}
	}
	return path
}

// elementAt returns the element that begins at an offset of the path.
func (p *pattern) elementAt(offset int32) string {
	element, _, _ := strings.Cut(p.path[offset:], "/")
	return element
}

// caretSets writes the sets of an element that shells begin with [! as path.Match knows them.
func caretSets(e string) string {
	if !strings.Contains(e, "[!") {
		return e
	}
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

// Len returns the number of patterns.
func (m *Matcher) Len() int {
	if m == nil {
		return 0
	}
	return len(m.patterns)
}

// Empty reports whether there is no pattern at all.
func (m *Matcher) Empty() bool { return m.Len() == 0 }

// Match reports whether the path is meant: the last pattern that matches decides.
func (m *Matcher) Match(name string) bool {
	return !m.Empty() && m.indexed().decide(m.indexed().at(name).matched)
}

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
func (m *Matcher) Empties(folder string) bool { return len(m.emptying(folder)) > 0 }

// emptying returns the patterns for which Empties is true.
func (m *Matcher) emptying(folder string) (found []int32) {
	if m.Empty() {
		return nil
	}
	for _, i := range m.indexed().at(folder + "/*").hits {
		if p := &m.patterns[i]; !p.negated && p.lastElement() == "*" {
			found = append(found, i)
		}
	}
	return found
}

func (p *pattern) lastElement() string { return lastElementOf(p.path) }

func lastElementOf(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

// EmptiesFromAbove returns a pattern such as /mnt/** that matches a folder and all in it, or "".
// A bare ** does not count: it is meant for the given folders. Nor does a pattern if a later one that begins
// with !/ names something inside the folder.
func (m *Matcher) EmptiesFromAbove(folder string) string {
	x := m.indexed()
	at, bare := x.at(folder), m.emptying("")
	for _, i := range m.emptying(folder) {
		p := &m.patterns[i]
		if !p.stars || slices.Contains(bare, i) || !slices.Contains(at.hits, i) {
			continue
		}
		p.used.Store(true)
		if x.lastGoingOn(at, backFromRoot) < int(i) {
			return p.text
		}
	}
	return ""
}

// TakesBackIn reports whether a pattern that begins with ! could match something in a folder.
// One that is not anchored could in every folder, and counts only with unanchored.
func (m *Matcher) TakesBackIn(folder string, unanchored bool) bool {
	if unanchored {
		return m.couldMatchIn(folder, backFromRoot, backAnywhere)
	}
	return m.couldMatchIn(folder, backFromRoot)
}

// MatchItself does not look at parents: for a walk that has left out what is in
// excluded directories, and was told to go on in one of them.
func (m *Matcher) MatchItself(name string) bool {
	return !m.Empty() && m.indexed().decide(m.indexed().at(name).hits)
}

// Below reports whether something in the directory of that path could be meant.
// It is true when in doubt.
func (m *Matcher) Below(name string) bool { return m.couldMatchIn(name, fromRoot, anywhere) }

func (m *Matcher) couldMatchIn(folder string, among ...class) bool {
	if m.Empty() {
		return false
	}
	x := m.indexed()
	at := x.at(folder)
	return slices.ContainsFunc(among, func(c class) bool { return x.couldMatchIn(at, c) })
}

// plainEnd returns the end of an element that stands for itself.
func plainEnd(element string) string { return element[strings.LastIndexAny(element, `*?]\`)+1:] }

// matchElement is false for a pattern that is not valid, as a further reading may be.
func matchElement(pat, name string) bool {
	// path.Match tries a star at every position, and most names differ at the end.
	if !strings.HasSuffix(name, plainEnd(pat)) {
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
	return lowerASCII(s)
}

func lowerASCII(s string) string {
	b := []byte(s)
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			b[i] = c + 'a' - 'A'
		}
	}
	return string(b)
}
