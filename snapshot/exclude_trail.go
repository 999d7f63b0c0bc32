package snapshot

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// This file follows the patterns down a path. The way to the last path is kept, so a walk pays for each name once,
// whatever its depth.

// position is how far the patterns have come at a path. Its lists are sorted, and never changed.
type position struct {
	steps   []int32 // those that go on
	hits    []int32 // the patterns that match the path itself
	matched []int32 // those that match it or a folder above
}

// trail is the position at a path, and at the folders above it.
type trail struct {
	position
	path   string // without slashes at its ends
	isText bool   // the path that it was made for is UTF-8, or no pattern ignores case
	above  *trail // nil for the root
}

// start returns the position at the root.
func (x *patternIndex) start() position {
	steps := x.enter(x.enter(nil, exactRoot), foldedRoot)
	slices.Sort(steps)
	return position{steps: steps}
}

// enter appends a step, and each ** after it, since that may stand for nothing.
func (x *patternIndex) enter(steps []int32, id int32) []int32 {
	for {
		s := &x.steps[id]
		if len(s.shapes) > 0 || s.element == "**" {
			steps = append(steps, id)
		}
		if id = s.stars; id == 0 {
			return steps
		}
	}
}

// follow goes from a folder to a name in it. Folded is that name for the patterns that ignore case.
func (x *patternIndex) follow(from position, name, folded string) position {
	var stepRoom, candidateRoom [16]int32
	steps, candidates := stepRoom[:0], candidateRoom[:0]
	var hits []int32
	for _, at := range from.steps {
		text := name
		if x.ignoresCaseAt(at) {
			text = folded
		}
		if x.steps[at].element == "**" {
			steps = append(steps, at) // each ** after it is among from.steps too
		}
		candidates = x.candidates(candidates[:0], at, text)
		for _, id := range candidates {
			if s := &x.steps[id]; s.of.matches(s.element, text) {
				steps, hits = x.enter(steps, id), append(hits, s.ends...)
			}
		}
	}
	next := position{steps: from.steps, hits: sortedSet(hits), matched: from.matched}
	if steps = sortedSet(steps); !slices.Equal(steps, from.steps) {
		next.steps = append([]int32(nil), steps...)
	}
	if len(hits) > 0 {
		next.matched = sortedSet(slices.Concat(from.matched, next.hits))
	}
	return next
}

func (x *patternIndex) ignoresCaseAt(id int32) bool {
	if p := x.steps[id].of; p != nil {
		return p.fold
	}
	return id == foldedRoot
}

func sortedSet(ids []int32) []int32 {
	slices.Sort(ids)
	return slices.Compact(ids)
}

// at returns the position at a path.
func (x *patternIndex) at(path string) *position {
	path = strings.Trim(path, "/")
	t := x.nearest(path, !x.folds || utf8.ValidString(path))
	if len(t.path) == len(path) {
		return &t.position
	}
	for name := range strings.SplitSeq(path[t.below():], "/") {
		t = &trail{x.follow(t.position, name, x.fold(name, t.isText)), path[:t.below()+len(name)], t.isText, t}
	}
	x.last.Store(t)
	return &t.position
}

// below returns where the next name begins in a longer path.
func (t *trail) below() int {
	if t.above == nil {
		return 0
	}
	return len(t.path) + 1
}

// fold returns a name as it is in what lower makes of its whole path.
func (x *patternIndex) fold(name string, isText bool) string {
	switch {
	case !x.folds:
		return name
	case isText:
		return strings.ToLower(name)
	}
	return lowerASCII(name)
}

// nearest returns the trail of the longest beginning of a path that is known.
func (x *patternIndex) nearest(path string, isText bool) *trail {
	t := x.last.Load()
	if t == nil || t.isText != isText {
		return &trail{position: x.start(), isText: isText}
	}
	same := 0
	for same < min(len(path), len(t.path)) && path[same] == t.path[same] {
		same++
	}
	for t.above != nil && !t.leadsTo(path, same) {
		t = t.above
	}
	return t
}

// leadsTo reports whether t is a path or a folder above it, given how many of their first bytes may be the same.
func (t *trail) leadsTo(path string, same int) bool {
	if len(t.path) > same {
		return false
	}
	return len(t.path) == len(path) || path[len(t.path)] == '/'
}

// lastGoingOn returns the last pattern of a class that names something below a position, or -1.
func (x *patternIndex) lastGoingOn(at *position, c class) int {
	var last int32
	for _, id := range at.steps {
		last = max(last, x.steps[id].goesOn[c])
	}
	return int(last) - 1
}

// couldMatchIn reports whether a pattern of a class has matched at a position or above it, or names something below.
func (x *patternIndex) couldMatchIn(at *position, c class) bool {
	return x.lastGoingOn(at, c) >= 0 || slices.ContainsFunc(at.matched, func(i int32) bool { return x.patterns[i].class() == c })
}

// decide reports whether the last of some patterns that match is no exception, and notes which of them were of use.
func (x *patternIndex) decide(matching []int32) (meant bool) {
	for _, i := range matching {
		p := &x.patterns[i]
		if meant || !p.negated {
			p.used.Store(true)
		}
		meant = !p.negated
	}
	return meant
}
