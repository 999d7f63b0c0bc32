package snapshot

import (
	"iter"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"holdfast/snapshot/treepath"
)

// Unmatched returns the patterns that have matched nothing so far, as they were given.
// A pattern that could only match in folders that were left out is not among them. One that
// begins with ! is, unless it has cancelled a match.
func (m *Matcher) Unmatched() []string {
	if m == nil {
		return nil
	}
	var out []string
	for i := range m.patterns {
		if !m.patterns[i].used.Load() {
			out = append(out, m.patterns[i].text)
		}
	}
	return out
}

// LastMatch returns the pattern that decides about a path itself, as it was given.
func (m *Matcher) LastMatch(path string) string {
	if m.Empty() {
		return ""
	}
	hits := m.indexed().at(path).hits
	if len(hits) == 0 {
		return ""
	}
	return m.patterns[hits[len(hits)-1]].text
}

// Excuse keeps a pattern, as it was given, out of Unmatched.
func (m *Matcher) Excuse(text string) {
	for i := range m.patterns {
		if m.patterns[i].text == text {
			m.patterns[i].used.Store(true)
		}
	}
}

// LeftOut notes that nothing in the folder of that path will be asked for.
func (m *Matcher) LeftOut(path string) {
	for p := range m.unusedIn(path) {
		p.used.Store(true)
	}
}

// AsksAbout reports whether LeftOut would note something if there is a folder at that path.
func (m *Matcher) AsksAbout(path string) bool {
	for range m.unusedIn(path) {
		return true
	}
	return false
}

// unusedIn yields the patterns that have matched nothing, and could match in the folder of that path: those that
// it is on the way to, and all with **. None of them begins with !.
func (m *Matcher) unusedIn(path string) iter.Seq[*pattern] {
	return func(yield func(*pattern) bool) {
		if m.Empty() {
			return
		}
		x := m.indexed()
		for _, s := range x.at(path).steps {
			if x.lasts(s) { // its patterns have **, or have not begun
				continue
			}
			if g := x.goingOn(s); !x.eachUnused(x.order[g.from:g.to], &g.settled, false, yield) {
				return
			}
		}
		x.eachUnused(x.order, &x.settledStars, true, yield)
	}
}

// eachUnused is unusedIn for a list's patterns with **, or for those without. It reports whether yield wants more.
// The same list is asked about again and again, so settled counts its first patterns that will never be yielded.
func (x *patternIndex) eachUnused(list []int32, settled *atomic.Int32, stars bool, yield func(*pattern) bool) bool {
	isUnused := func(i int32) bool {
		p := &x.patterns[i]
		return p.stars == stars && !p.negated && !p.used.Load()
	}
	rest := list[settled.Load():]
	for len(rest) > 0 && !isUnused(rest[0]) {
		rest = rest[1:]
	}
	settled.Store(int32(len(list) - len(rest)))
	for _, i := range rest {
		if isUnused(i) && !yield(&x.patterns[i]) {
			return false
		}
	}
	return true
}

// Enters reports whether a pattern that begins with a slash names something in the folder of that
// path.
func (m *Matcher) Enters(folder string) bool {
	return !m.Empty() && m.indexed().lastGoingOn(m.indexed().at(folder), fromRoot) >= 0
}

// Typed returns a pattern, as it was typed on this machine, as a Matcher takes it: on Windows a
// backslash parts folders, and would take the next character for itself otherwise.
func Typed(pattern string) string {
	if runtime.GOOS != "windows" {
		return pattern
	}
	return fromWindows(pattern)
}

// fromWindows writes a path of Windows as it is in a snapshot: its drive or share is the first folder.
func fromWindows(pattern string) string {
	rest, negated := strings.CutPrefix(strings.ReplaceAll(pattern, `\`, "/"), "!")
	if len(rest) > 1 && rest[1] == ':' {
		rest = "/" + rest[:1] + "/" + strings.TrimLeft(rest[2:], "/")
	} else if share, ok := strings.CutPrefix(rest, "//"); ok {
		rest = "/" + strings.Replace(share, "/", "_", 1)
	}
	if negated {
		return "!" + rest
	}
	return rest
}

// PatternFrom gives a pattern that begins with ./ or ../ the path that it means in dir,
// which is absolute. Others are returned as they are.
func PatternFrom(dir, pattern string) string {
	pattern = Typed(pattern)
	rest, negated := strings.CutPrefix(pattern, "!")
	here, up := false, 0
	for {
		if next, ok := strings.CutPrefix(rest, "./"); ok {
			rest = next
		} else if next, ok := strings.CutPrefix(rest, "../"); ok {
			rest = next
			up++
		} else {
			break
		}
		here = true
	}
	if !here || strings.Trim(rest, "/.") == "" {
		return pattern
	}
	at := treepath.Split(PathIn(dir))
	at = at[:max(0, len(at)-up)]
	out := "/"
	for _, e := range at {
		out += literal.Replace(e) + "/"
	}
	if negated {
		out = "!" + out
	}
	return out + strings.TrimLeft(rest, "/")
}

// PatternOf returns the pattern that matches one absolute path.
func PatternOf(path string) string { return literal.Replace(PathIn(path)) }

// literal writes a name as a pattern that matches it alone.
var literal = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// All yields the text of each pattern, and whether it ignores case. A nil Matcher has none.
func (m *Matcher) All() iter.Seq2[string, bool] {
	return func(yield func(string, bool) bool) {
		if m == nil {
			return
		}
		for _, p := range m.patterns {
			if !yield(p.text, p.fold) {
				return
			}
		}
	}
}

// EndsIn reports whether the last element of some pattern matches name.
func (m *Matcher) EndsIn(name string) bool {
	return slices.ContainsFunc(m.patterns, func(p pattern) bool {
		if p.fold {
			return p.matches(p.lastElement(), lower(name))
		}
		return p.matches(p.lastElement(), name)
	})
}
