package snapshot

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"
)

// This file follows the patterns down a path. The way to the last path is kept, so a walk pays for each name once,
// whatever its depth.

// position is how far the patterns have come at a path. Its lists are sorted, and never changed.
type position struct {
	steps   []step  // those that go on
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
	var steps []step
	for _, root := range x.roots {
		steps = x.enter(steps, root)
	}
	return position{steps: sortedSet(steps)}
}

// enter appends a step if it goes on, and the one after each ** that follows, since that may stand for nothing.
func (x *patternIndex) enter(steps []step, s step) []step {
	for {
		stars, hasOthers := x.followers(s)
		if hasOthers || x.lasts(s) {
			steps = append(steps, s)
		}
		if stars == 0 {
			return steps
		}
		s = stepAt(stars, s.offset()+int32(len("**/")))
	}
}

// followers returns the branch of a ** that comes after a step, or 0, and whether other elements come there.
func (x *patternIndex) followers(s step) (stars int32, hasOthers bool) {
	switch b := &x.branches[s.branch()]; {
	case s.offset() < b.end && b.of.elementAt(s.offset()) == "**":
		return s.branch(), false
	case s.offset() < b.end:
		return 0, true
	case b.fork == nil:
		return 0, false
	default:
		return b.fork.stars, len(b.fork.shapes) > 0
	}
}

// follow goes from a folder to a name in it. Folded is that name for the patterns that ignore case.
func (x *patternIndex) follow(from position, name, folded string) position {
	var stepRoom [16]step
	var candidateRoom [16]int32
	steps, candidates := stepRoom[:0], candidateRoom[:0]
	var hits []int32
	for _, at := range from.steps {
		text := name
		if x.branches[at.branch()].of.fold {
			text = folded
		}
		if x.lasts(at) {
			steps = append(steps, at) // each ** after it is among from.steps too
		}
		candidates = x.candidates(candidates[:0], at, text)
		for _, id := range candidates {
			p := x.branches[id].of
			if element := p.elementAt(at.offset()); p.matches(element, text) {
				after := stepAt(id, at.offset()+int32(len(element))+1)
				steps = x.enter(steps, after)
				hits = append(hits, x.endingAt(after)...)
			}
		}
	}
	next := position{steps: from.steps, hits: sortedSet(hits), matched: from.matched}
	if steps = sortedSet(steps); !slices.Equal(steps, from.steps) {
		next.steps = append([]step(nil), steps...)
	}
	if len(hits) > 0 {
		next.matched = sortedSet(slices.Concat(from.matched, next.hits))
	}
	return next
}

func sortedSet[T cmp.Ordered](ids []T) []T {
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
	same := commonLength(path, t.path)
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
	for _, s := range at.steps {
		last = max(last, x.goingOn(s).last[c])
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
