package snapshot

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"holdfast/internal/lazy"
	"holdfast/internal/visible"
)

// This file reads an element of a pattern as a name that was copied from a listing.

// isAmbiguous reports whether such a reading may match other names than the element does.
func isAmbiguous(element string) bool {
	return !visible.Unmistakable(element) || strings.ContainsAny(element, "[?")
}

func (p *pattern) hasReadings(element string) bool { return p.asShown && isAmbiguous(element) }

// quotingSet is a set such as [*], which is how a pattern names a wildcard as a character.
var quotingSet = lazy.Regexp(`\[[^\]]*[*?\[]`)

// plainBrackets makes the brackets of an element stand for themselves.
func plainBrackets(e string) string {
	if !strings.Contains(e, "[") {
		return e
	}
	if quotingSet().MatchString(e) {
		return caretSets(e)
	}
	var out []byte
	for i := 0; i < len(e); i++ {
		if e[i] == '[' {
			out = append(out, '\\')
		}
		if out = append(out, e[i]); e[i] == '\\' && i+1 < len(e) {
			i++
			out = append(out, e[i])
		}
	}
	return string(out)
}

// matches reports whether one of the pattern's elements matches a name, in any of its readings.
func (p *pattern) matches(element, name string) bool {
	glob := caretSets(element)
	if matchElement(glob, name) {
		return true
	}
	if !p.hasReadings(element) {
		return false
	}
	composed := norm.NFC.String(name)
	if visible.Shows(element, name) || matchElement(norm.NFC.String(glob), composed) {
		return true
	}
	return strings.Contains(name, "[") && matchElement(norm.NFC.String(plainBrackets(element)), composed)
}

// recordedMatcher compiles the patterns of an Omitted. They match by their bytes alone, as every release
// reads them: another reading would change which absent files count as deleted.
func recordedMatcher(exact, folded []string) (*Matcher, error) {
	m, err := NewMatcher(exact, folded)
	return m.AsRecorded(), err
}

// AsRecorded returns the patterns without their readings as shown. It is m if they have none.
func (m *Matcher) AsRecorded() *Matcher {
	if m == nil || !slices.ContainsFunc(m.patterns, func(p pattern) bool { return p.asShown }) {
		return m
	}
	out := &Matcher{patterns: slices.Clone(m.patterns)}
	for i := range out.patterns {
		out.patterns[i].asShown = false
	}
	return out
}
