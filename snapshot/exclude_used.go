package snapshot

import (
	"iter"
	"runtime"
	"slices"
	"strings"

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

// LeftOut notes that nothing in the folder of that path will be asked for.
func (m *Matcher) LeftOut(path string) {
	for rest := range m.unusedIn(path) {
		for _, i := range rest {
			m.patterns[i].used.Store(true)
		}
	}
}

// AsksAbout reports whether LeftOut would note something if there is a folder at that path.
func (m *Matcher) AsksAbout(path string) bool {
	for rest := range m.unusedIn(path) {
		if len(rest) > 0 {
			return true
		}
	}
	return false
}

// unusedIn yields lists of the patterns that could match in the folder of that path: those that it is on the way
// to, and all with **. Each list is empty, or begins with one that has matched nothing.
func (m *Matcher) unusedIn(path string) iter.Seq[[]int32] {
	return func(yield func([]int32) bool) {
		if m.Empty() {
			return
		}
		x := m.indexed()
		for _, id := range x.at(path).steps {
			if !yield(x.unused(x.steps[id].inside)) {
				return
			}
		}
		yield(x.unused(&x.starred))
	}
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
	at := treepath.Split(PathIn(dir))
	here := false
	for {
		if next, ok := strings.CutPrefix(rest, "./"); ok {
			rest = next
		} else if next, ok := strings.CutPrefix(rest, "../"); ok {
			rest, at = next, at[:max(0, len(at)-1)]
		} else {
			break
		}
		here = true
	}
	if !here || strings.Trim(rest, "/.") == "" {
		return pattern
	}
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
