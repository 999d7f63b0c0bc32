package snapshot

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"holdfast/internal/visible"
)

// shownElement is an element of a pattern, read as a name that was copied from a listing.
type shownElement struct {
	text     string
	composed []string // patterns for the name in Unicode's NFC: as typed, and with its brackets as characters
}

// readAsShown notes the further readings of an element, which was typed as text.
func (p *pattern) readAsShown(element, text string) {
	if visible.Unmistakable(text) && !strings.ContainsAny(text, "[?") {
		return
	}
	shown := shownElement{text: text}
	for _, e := range slices.Compact([]string{norm.NFC.String(element), norm.NFC.String(plainBrackets(text))}) {
		if _, err := path.Match(e, ""); err == nil {
			shown.composed = append(shown.composed, e)
		}
	}
	if p.shown == nil {
		p.shown = map[string]shownElement{}
	}
	p.shown[element] = shown
}

// quotingSet is a set such as [*], which is how a pattern names a wildcard as a character.
var quotingSet = regexp.MustCompile(`\[[^\]]*[*?\[]`)

// plainBrackets makes the brackets of an element stand for themselves.
func plainBrackets(e string) string {
	if quotingSet.MatchString(e) {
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
	if matchElement(element, name) {
		return true
	}
	shown, ok := p.shown[element]
	if !ok {
		return false
	}
	composed := norm.NFC.String(name)
	return visible.Shows(shown.text, name) || slices.ContainsFunc(shown.composed, func(e string) bool { return matchElement(e, composed) })
}

// recordedMatcher compiles the patterns of an Omitted. They match by their bytes alone, as every release
// reads them: another reading would change which absent files count as deleted.
func recordedMatcher(exact, folded []string) (*Matcher, error) {
	m, err := NewMatcher(exact, folded)
	return m.AsRecorded(), err
}

// AsRecorded returns the patterns without their readings as shown. It is m if they have none.
func (m *Matcher) AsRecorded() *Matcher {
	if m == nil || !slices.ContainsFunc(m.patterns, func(p pattern) bool { return p.shown != nil }) {
		return m
	}
	out := &Matcher{patterns: slices.Clone(m.patterns)}
	for i := range out.patterns {
		out.patterns[i].shown = nil
	}
	return out
}
