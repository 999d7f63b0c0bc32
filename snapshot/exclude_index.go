package snapshot

import (
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/text/unicode/norm"

	"holdfast/internal/visible"
)

// This file holds the patterns of a Matcher as a tree of their elements. Patterns that begin alike share their
// steps, and a name is compared only with the elements whose plain beginning or end it has.

// patternIndex never changes once it is built, but for its two caches: last, and the marks of the watch lists.
type patternIndex struct {
	patterns []pattern
	steps    []step // the first two are the roots
	next     map[affix][]int32
	starred  watchList // the patterns with **
	folds    bool      // some pattern ignores case
	shows    bool      // some element has further readings

	last atomic.Pointer[trail]
}

// step stands for the first elements of some patterns.
type step struct {
	of      *pattern       // the first of them
	element string         // the last of these elements
	stars   int32          // the step for a ** that follows; 0 for none
	shapes  []shape        // of the affixes of the other steps that follow
	ends    []int32        // the patterns that have no further element
	inside  *watchList     // those that go on, and have neither ** nor !; may be nil
	goesOn  [classes]int32 // for each class, 1 + the last pattern that has a further element; 0 for none
}

// class groups patterns by their first characters.
type class uint8

const (
	fromRoot class = iota
	anywhere
	backFromRoot // these two begin with !
	backAnywhere
	classes
)

func (p *pattern) class() class {
	c := fromRoot
	if p.negated {
		c = backFromRoot
	}
	if !p.anchored {
		c++
	}
	return c
}

// affix is a text with which a name must begin or end, to match an element that follows a step.
type affix struct {
	after int32
	atEnd bool
	text  string
}

// shape says where in a name to look for an affix.
type shape struct {
	atEnd  bool
	length int32
}

// edge tells the steps of an index apart.
type edge struct {
	after          int32
	element, shown string
}

// The steps at which the patterns begin, and those that ignore case.
const (
	exactRoot = iota
	foldedRoot
)

func newPatternIndex(patterns []pattern) *patternIndex {
	x := &patternIndex{patterns: patterns, steps: make([]step, 2, 2+len(patterns)), next: map[affix][]int32{}}
	known := map[edge]int32{}
	for i := range patterns {
		x.add(int32(i), known)
	}
	return x
}

func (x *patternIndex) add(number int32, known map[edge]int32) {
	p := &x.patterns[number]
	x.folds, x.shows = x.folds || p.fold, x.shows || p.shown != nil
	if p.stars && !p.negated {
		x.starred.patterns = append(x.starred.patterns, number)
	}
	at := int32(exactRoot)
	if p.fold {
		at = foldedRoot
	}
	if !p.anchored {
		at = x.stepAfter(at, p, "**", known)
	}
	for i, e := range p.elements {
		s := &x.steps[at]
		s.goesOn[p.class()] = number + 1
		hasBegun := p.anchored || i > 0
		if hasBegun && !p.stars && !p.negated {
			s.watch(number)
		}
		at = x.stepAfter(at, p, e, known)
	}
	x.steps[at].ends = append(x.steps[at].ends, number)
}

func (s *step) watch(number int32) {
	if s.inside == nil {
		s.inside = &watchList{}
	}
	s.inside.patterns = append(s.inside.patterns, number)
}

// stepAfter returns the step for one more element, and makes it if there is none.
func (x *patternIndex) stepAfter(at int32, p *pattern, element string, known map[edge]int32) int32 {
	key := edge{at, element, p.shown[element].text}
	if id, found := known[key]; found {
		return id
	}
	id := int32(len(x.steps))
	x.steps, known[key] = append(x.steps, step{of: p, element: element}), id
	from := &x.steps[at]
	if element == "**" {
		from.stars = id
		return id
	}
	for _, a := range p.affixes(element) {
		a.after = at
		x.next[a] = append(x.next[a], id)
		if s := (shape{a.atEnd, int32(len(a.text))}); !slices.Contains(from.shapes, s) {
			from.shapes = append(from.shapes, s)
		}
	}
	return id
}

// affixes returns one for each reading of an element. A name that matches has one of them, in one of its forms.
func (p *pattern) affixes(element string) []affix {
	all := []affix{affixOf(element)}
	shown, found := p.shown[element]
	if !found {
		return all
	}
	for _, e := range shown.composed {
		all = append(all, affixOf(e))
	}
	return slices.Compact(append(all, affix{text: shown.text}, affix{text: norm.NFC.String(shown.text)}))
}

// affixOf returns the longer of the plain beginning and the plain end of an element.
func affixOf(element string) affix {
	head := element
	if i := strings.IndexAny(element, `*?[\`); i >= 0 {
		head = element[:i]
	}
	if tail := plainEnd(element); len(tail) > len(head) {
		return affix{atEnd: true, text: tail}
	}
	return affix{text: head}
}

// candidates appends the steps after one whose elements could match a name. Some may come twice.
func (x *patternIndex) candidates(out []int32, after int32, name string) []int32 {
	out = x.withAffixOf(out, after, name)
	if x.shows {
		for _, form := range visible.OtherForms(name) {
			out = x.withAffixOf(out, after, form)
		}
	}
	return out
}

func (x *patternIndex) withAffixOf(out []int32, after int32, name string) []int32 {
	for _, s := range x.steps[after].shapes {
		switch rest := len(name) - int(s.length); {
		case rest < 0:
		case s.atEnd:
			out = append(out, x.next[affix{after, true, name[rest:]}]...)
		default:
			out = append(out, x.next[affix{after, false, name[:s.length]}]...)
		}
	}
	return out
}

// watchList has patterns of which it is asked again and again whether they have matched anything.
type watchList struct {
	patterns []int32
	used     atomic.Int32 // so many of the first are known to have matched
}

// unused returns the rest of a list, which may be nil, from the first pattern that has matched nothing.
func (x *patternIndex) unused(l *watchList) []int32 {
	if l == nil {
		return nil
	}
	rest := l.patterns[l.used.Load():]
	for len(rest) > 0 && x.patterns[rest[0]].used.Load() {
		rest = rest[1:]
	}
	l.used.Store(int32(len(l.patterns) - len(rest)))
	return rest
}
