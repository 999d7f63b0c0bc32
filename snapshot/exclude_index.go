package snapshot

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/text/unicode/norm"

	"holdfast/internal/visible"
)

// This file holds the patterns of a Matcher as a tree of their elements. Patterns that begin alike share a branch,
// and a name is compared only with the elements whose plain beginning or end it has. A branch runs to where its
// patterns part or end, so a pattern adds at most two, however many elements it has.

// patternIndex never changes once it is built, but for its caches: last, and the counts of settled patterns.
type patternIndex struct {
	patterns []pattern
	order    []int32 // their numbers, sorted by comparePatterns
	branches []branch
	roots    []step

	seed  maphash.Seed
	next  map[edge]int32 // the first of each edge's links
	links []link         // the one at 0 ends every list

	folds bool // some pattern ignores case
	shows bool // some element has further readings

	settledStars atomic.Int32 // as group.settled, for the patterns with ** in all of order
	last         atomic.Pointer[trail]
}

// group is the patterns in order[from:to].
type group struct {
	from, to int32
	last     [classes]int32 // for each class, 1 + its last pattern; 0 for none
	settled  atomic.Int32   // so many of the first have matched something, or are not watched
}

// branch is some elements that a group of patterns has in common. A root has none.
type branch struct {
	group
	end  int32    // the offset after its last element
	of   *pattern // one of the group
	fork *fork    // nil if all of them end here
}

// fork has those patterns of a branch that go on after it.
type fork struct {
	group
	stars  int32   // the branch that begins with **; 0 for none
	shapes []shape // of the affixes of the other branches that follow
}

// step is a place between two elements: a branch, and the offset in its patterns' paths at which the next one begins.
type step uint64

func stepAt(branch, offset int32) step { return step(branch)<<32 | step(offset) }

func (s step) branch() int32 { return int32(s >> 32) }
func (s step) offset() int32 { return int32(s) }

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

// affix is a text with which a name must begin or end, to match an element.
type affix struct {
	atEnd bool
	text  string
}

// shape says where in a name to look for an affix.
type shape struct {
	atEnd  bool
	length int32
}

// edge is a branch, and the hash of an affix that follows it. A collision only costs a comparison.
type edge struct {
	after int32
	hash  uint32
}

// link is an item in a list of the branches to which an edge leads.
type link struct{ branch, next int32 }

func newPatternIndex(patterns []pattern) *patternIndex {
	n := len(patterns)
	x := &patternIndex{patterns: patterns, order: make([]int32, n), seed: maphash.MakeSeed(), next: make(map[edge]int32, n)}
	x.links = make([]link, 1, 1+n+n/4)
	for i, p := range patterns {
		x.order[i] = int32(i)
		x.folds = x.folds || p.fold
		x.shows = x.shows || p.asShown
	}
	slices.SortFunc(x.order, func(a, b int32) int { return comparePatterns(&patterns[a], &patterns[b]) })
	x.branches = make([]branch, 0, 2*n+rootKinds) // so none moves while the tree is built
	for from := int32(0); int(from) < n; {
		kind := x.sorted(from).rootKind()
		to := x.endOfRun(from, int32(n), func(p *pattern) bool { return p.rootKind() == kind })
		x.roots = append(x.roots, stepAt(x.addBranch(from, to, 0), 0))
		from = to
	}
	return x
}

// rootKinds counts the values of rootKind.
const rootKinds = 4

// rootKind is equal for the patterns that share a root.
func (p *pattern) rootKind() (kind int) {
	if p.fold {
		kind += 2
	}
	if p.anchored {
		kind++
	}
	return kind
}

// comparePatterns goes element by element, so the patterns with the same first elements follow each other.
func comparePatterns(a, b *pattern) int {
	if c := cmp.Compare(a.rootKind(), b.rootKind()); c != 0 {
		return c
	}
	same := commonLength(a.path, b.path)
	switch {
	case same == len(a.path), same == len(b.path):
		return cmp.Compare(len(a.path), len(b.path))
	case a.path[same] == '/':
		return -1
	case b.path[same] == '/':
		return 1
	}
	return cmp.Compare(a.path[same], b.path[same])
}

// commonLength returns how many first bytes two texts share.
func commonLength(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// commonEnd returns the offset after the first elements that two paths share.
func commonEnd(a, b string) int32 {
	same := commonLength(a, b)
	endsElement := func(path string) bool { return same == len(path) || path[same] == '/' }
	if endsElement(a) && endsElement(b) {
		return int32(same + 1)
	}
	return int32(strings.LastIndexByte(a[:same], '/') + 1)
}

func (x *patternIndex) sorted(i int32) *pattern { return &x.patterns[x.order[i]] }

// endOfRun returns the first place in order[from:to] whose pattern does not belong, or else to.
func (x *patternIndex) endOfRun(from, to int32, belongs func(*pattern) bool) int32 {
	for from < to && belongs(x.sorted(from)) {
		from++
	}
	return from
}

func (x *patternIndex) fill(g *group, from, to int32) {
	g.from, g.to = from, to
	for _, number := range x.order[from:to] {
		c := x.patterns[number].class()
		g.last[c] = max(g.last[c], number+1)
	}
}

// addBranch adds the branch of order[from:to] that ends at an offset, and all that follow it.
func (x *patternIndex) addBranch(from, to, end int32) (id int32) {
	id = int32(len(x.branches))
	x.branches = append(x.branches, branch{end: end, of: x.sorted(from)})
	b := &x.branches[id]
	x.fill(&b.group, from, to)
	from = x.endOfRun(from, to, func(p *pattern) bool { return len(p.path) < int(end) })
	if from == to {
		return id
	}
	b.fork = &fork{}
	x.fill(&b.fork.group, from, to)
	for from < to {
		first := x.sorted(from)
		element := first.elementAt(end)
		until := x.endOfRun(from, to, func(p *pattern) bool { return p.elementAt(end) == element })
		x.connect(id, element, x.addBranch(from, until, commonEnd(first.path, x.sorted(until-1).path)))
		from = until
	}
	return id
}

// connect lets a branch that begins with an element follow another.
func (x *patternIndex) connect(after int32, element string, next int32) {
	f := x.branches[after].fork
	if element == "**" {
		f.stars = next
		return
	}
	for _, a := range x.branches[next].of.affixes(element) {
		e := x.edgeOf(after, a)
		x.links = append(x.links, link{next, x.next[e]})
		x.next[e] = int32(len(x.links) - 1)
		if s := (shape{a.atEnd, int32(len(a.text))}); !slices.Contains(f.shapes, s) {
			f.shapes = append(f.shapes, s)
		}
	}
}

func (x *patternIndex) edgeOf(after int32, a affix) edge {
	hash := uint32(maphash.String(x.seed, a.text))
	if a.atEnd {
		hash = ^hash
	}
	return edge{after, hash}
}

// affixes returns one for each reading of an element. A name that matches has one of them, in one of its forms.
func (p *pattern) affixes(element string) []affix {
	glob := caretSets(element)
	if !p.hasReadings(element) {
		return []affix{affixOf(glob)}
	}
	return slices.Compact([]affix{
		affixOf(glob), affixOf(norm.NFC.String(glob)), affixOf(norm.NFC.String(plainBrackets(element))),
		{text: element}, {text: norm.NFC.String(element)},
	})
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

// candidates appends the branches whose element after a step could match a name. Some may come twice.
func (x *patternIndex) candidates(out []int32, after step, name string) []int32 {
	if b := &x.branches[after.branch()]; after.offset() < b.end {
		if b.of.elementAt(after.offset()) == "**" { // enter has passed it already
			return out
		}
		return append(out, after.branch())
	}
	out = x.withAffixOf(out, after.branch(), name)
	if x.shows {
		for _, form := range visible.OtherForms(name) {
			out = x.withAffixOf(out, after.branch(), form)
		}
	}
	return out
}

func (x *patternIndex) withAffixOf(out []int32, after int32, name string) []int32 {
	for _, s := range x.branches[after].fork.shapes {
		rest := len(name) - int(s.length)
		if rest < 0 {
			continue
		}
		a := affix{text: name[:s.length]}
		if s.atEnd {
			a = affix{true, name[rest:]}
		}
		for i := x.next[x.edgeOf(after, a)]; i != 0; i = x.links[i].next {
			out = append(out, x.links[i].branch)
		}
	}
	return out
}

// endingAt returns the patterns that have no element after a step.
func (x *patternIndex) endingAt(s step) []int32 {
	switch b := &x.branches[s.branch()]; {
	case s.offset() < b.end:
		return nil
	case b.fork == nil:
		return x.order[b.from:b.to]
	default:
		return x.order[b.from:b.fork.from]
	}
}

// goingOn returns the patterns that have an element after a step. There must be some, as at each step of a position.
func (x *patternIndex) goingOn(s step) *group {
	b := &x.branches[s.branch()]
	if s.offset() < b.end {
		return &b.group
	}
	return &b.fork.group
}

// lasts reports whether a step holds at any depth below: it follows a **, or is the root of patterns that begin anywhere.
func (x *patternIndex) lasts(s step) bool {
	p := x.branches[s.branch()].of
	if s.offset() == 0 {
		return !p.anchored
	}
	return p.stars && lastElementOf(p.path[:s.offset()-1]) == "**"
}
