package past

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/singleflight"

	"holdfast/internal/system/memory"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// search finds nodes in two passes. The first summarizes every subtree, in parallel and once for all
// snapshots. The second reports in order, and enters only subtrees with matches or failures. What the
// memos have dropped is read again.
type search struct {
	names   *snapshot.Matcher
	accepts func(*snapshot.Node) bool

	flights   singleflight.Group
	summaries snapshot.Memo[subtree, summary]
	listings  snapshot.Memo[subtree, listing]
}

const memoSize = 128 << 20

func memoRoom() int { return memory.Pick(8<<20, 16<<20, memoSize) }

// newSearch matches all names if names is empty.
func newSearch(names *snapshot.Matcher, accepts func(*snapshot.Node) bool) *search {
	s := &search{names: cmp.Or(names, &snapshot.Matcher{}), accepts: accepts}
	s.summaries.Room, s.listings.Room = memoRoom(), memoRoom()
	return s
}

// subtree is a tree object, with all that the patterns need to know of its path.
type subtree struct {
	id    seal.ChunkID
	state snapshot.MatchState
}

type summary struct {
	Totals
	objects     int64
	matches     bool
	parts       bool   // the object lists parts
	first, last string // names in the object
	err         error  // of the object itself
	// failedIn is set if anything here or below is unread. Other snapshots try again: they may have
	// their own copy, or the same tree at a lesser depth.
	failedIn *catalog.Snapshot
}

// listing is what the second pass needs of one tree object.
type listing struct {
	kind  snapshot.TreeKind
	size  int
	items []item
}

type item struct {
	name  string // empty for a part
	match *Match // without a path; may be nil
	below subtree
}

func (it item) descends() bool { return it.below.id != seal.ChunkID{} }

func (l listing) memory() (size int) {
	for _, it := range l.items {
		if size += 100 + len(it.name); it.match != nil {
			size += briefSize(it.match.Node)
		}
	}
	return size
}

// run reports the matches of one snapshot, and returns the totals of the folders that it entered.
func (s *search) run(ctx context.Context, t *trees, found func(Match)) Totals {
	root := subtree{t.snap.Info.Root, s.names.Start()}
	sum := s.summarize(ctx, t, root, depth{})
	switch {
	case sum.Entries() > maxEntries:
		t.fail(ctx, "", snapshot.ErrManyNodes)
	case sum.objects > maxObjects:
		t.fail(ctx, "", errWork)
	default:
		reporter{s, t, found}.report(ctx, root, "", depth{})
		return sum.Totals
	}
	return Totals{}
}

func (s *search) summarize(ctx context.Context, t *trees, at subtree, d depth) (sum summary) {
	known := func() (ok bool) {
		sum, ok = s.summaries.Get(at)
		return ok && (sum.failedIn == nil || sum.failedIn == t.snap)
	}
	if known() {
		return sum
	}
	// Waiting cannot deadlock: IDs are hashes, so no object is below itself.
	shared, _, _ := s.flights.Do(string(at.id[:])+string(at.state), func() (any, error) {
		if !known() {
			sum, _ = s.scan(ctx, t, at, d)
		}
		return sum, nil
	})
	sum, _ = shared.(summary)
	return sum
}

// scan reads one object, summarizes what is below it, and fills the memos.
func (s *search) scan(ctx context.Context, t *trees, at subtree, d depth) (summary, listing) {
	sum, l := s.match(ctx, t, at, d)
	var inner []*item
	for i := range l.items {
		if l.items[i].descends() {
			inner = append(inner, &l.items[i])
		}
	}
	below := make([]summary, len(inner))
	t.each(len(inner), func(i int) { below[i] = s.summarize(ctx, t, inner[i].below, d.below(l.kind, l.size)) })
	for i, b := range below {
		sum.add(b.Totals)
		sum.objects, sum.matches, sum.failedIn = plus(sum.objects, b.objects), sum.matches || b.matches, cmp.Or(sum.failedIn, b.failedIn)
		if !b.matches && b.failedIn == nil {
			inner[i].below = subtree{}
		}
	}
	if sum.parts && !inOrder(below) {
		sum = summary{objects: 1, err: errOrder, failedIn: t.snap}
	}
	l.items = slices.Clone(slices.DeleteFunc(l.items, func(it item) bool { return it.match == nil && !it.descends() }))
	if len(l.items) > 0 {
		s.listings.Put(at, l, 100+l.memory(), 1)
	}
	s.summaries.Put(at, sum, 150+len(sum.first)+len(sum.last), sum.Entries())
	return sum, l
}

func inOrder(parts []summary) bool {
	last := ""
	for _, p := range parts {
		if p.parts || p.first != "" && p.first <= last {
			return false
		}
		last = max(last, p.last)
	}
	return true
}

// match looks at one object alone.
func (s *search) match(ctx context.Context, t *trees, at subtree, d depth) (summary, listing) {
	o, size, err := t.directory(ctx, at.id, d)
	if err != nil {
		return summary{objects: 1, err: err, failedIn: t.snap}, listing{}
	}
	sum, l := summary{objects: 1, parts: o.Kind == snapshot.Parts}, listing{kind: o.Kind, size: size}
	for _, id := range o.Parts {
		l.items = append(l.items, item{below: subtree{id, at.state}})
	}
	for i := range o.Nodes {
		n := &o.Nodes[i]
		it := item{name: string(n.Name)}
		sum.count(n)
		sum.first, sum.last = cmp.Or(sum.first, it.name), it.name
		state, meant := s.names.Step(at.state, it.name)
		if (meant || s.names.Empty()) && s.accepts(n) {
			it.match, sum.matches = &Match{Node: brief(n), content: contentID(n)}, true
		}
		if state.Alive() || s.names.Empty() {
			it.below = subtree{n.Tree, state}
		}
		if it.match != nil || it.descends() {
			l.items = append(l.items, it)
		}
	}
	return sum, l
}

// reporter is the second pass over one snapshot.
type reporter struct {
	*search
	trees *trees
	found func(Match)
}

func (r reporter) report(ctx context.Context, at subtree, path string, d depth) {
	sum := r.summarize(ctx, r.trees, at, d)
	if !sum.matches && (sum.failedIn == nil || r.trees.failures >= snapshot.MaxFailures) {
		return
	}
	l, ok := r.listings.Get(at)
	if !ok && sum.err == nil {
		sum, l = r.scan(ctx, r.trees, at, d)
	}
	if err := cmp.Or(sum.err, d.check(), ctx.Err()); err != nil {
		r.trees.fail(ctx, path, err)
		return
	}
	for _, it := range l.items {
		inner := path
		if it.name != "" {
			inner += "/" + it.name
		}
		if it.match != nil {
			r.found(Match{inner, it.match.Node, it.match.content})
		}
		if it.descends() {
			r.report(ctx, it.below, inner, d.below(l.kind, l.size+len(inner)))
		}
	}
}
