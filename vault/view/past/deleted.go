package past

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// UsualLookBack is how far back a search for deleted files goes, unless a person names a time.
const UsualLookBack = 30 * 24 * time.Hour

// Gone is a file that was deleted, and has not come back.
type Gone struct {
	Path string
	Node *snapshot.Node    // without content
	Last *catalog.Snapshot // has its last version
	By   *catalog.Snapshot // the first that shows its deletion
}

// Deleted returns what has gone since a time, in the order of its deletion. A folder is given by its files. The
// snapshots are open and in order, and include those from before that time. Each is compared with the one before it of
// its source, so only what differs is read. What a backup has left out, or could not read, has not gone.
// What was in a folder that it has found empty has.
func (r Reader) Deleted(ctx context.Context, snaps []catalog.Snapshot, since time.Time, q Query) (all []Gone) {
	byHost := map[string][]*catalog.Snapshot{}
	for i, s := range snaps {
		if !s.Info.Partial {
			byHost[s.Info.Host] = append(byHost[s.Info.Host], &snaps[i])
		}
	}
	for _, host := range slices.Sorted(maps.Keys(byHost)) {
		d := deletions{reader: r, query: q, since: since, place: map[*catalog.Snapshot]int{}, gone: map[string]Gone{}}
		d.lookups.known.Room = memoRoom()
		all = append(all, d.find(ctx, byHost[host])...)
	}
	slices.SortStableFunc(all, func(a, b Gone) int { return cmp.Or(a.By.When().Compare(b.By.When()), cmp.Compare(a.Path, b.Path)) })
	return all
}

// deletions is the search among the snapshots of one host.
type deletions struct {
	reader  Reader
	query   Query
	since   time.Time
	lookups lookups

	place   map[*catalog.Snapshot]int // in their order
	gone    map[string]Gone           // by path
	leftOut []Gone                    // files and folders whose absence no snapshot has explained yet
}

func (d *deletions) find(ctx context.Context, snaps []*catalog.Snapshot) (all []Gone) {
	var recent []*witness
	for i, s := range snaps {
		d.place[s] = i
		if s.When().Before(d.since) {
			continue
		}
		w := witnessOf(s).withEmptied()
		recent = append(recent, w)
		d.reader.with(*s, func(now *trees) {
			d.revisit(ctx, w, now)
			if before := predecessor(snaps[:i], w); before != nil {
				d.compare(ctx, w, now, Gone{Node: rootOf(*before), Last: before}, rootOf(*s))
			}
		})
	}
	for _, w := range slices.Backward(recent) {
		all = append(all, d.confirm(ctx, w)...)
	}
	return all
}

// predecessor returns the newest earlier snapshot of the same source, or else of one that shares a path with it.
func predecessor(earlier []*catalog.Snapshot, w *witness) *catalog.Snapshot {
	for _, s := range slices.Backward(earlier) {
		if s.SameSource(*w.snap) {
			return s
		}
	}
	for _, s := range slices.Backward(earlier) {
		given := snapshot.NewScope(snapshot.Texts(s.Info.Paths), nil)
		if len(w.scope.Common(given)) > 0 {
			return s
		}
	}
	return nil
}

// compare notes what an older file or folder has, and the witness's node at that path lacks. That node may be nil.
func (d *deletions) compare(ctx context.Context, w *witness, now *trees, old Gone, node *snapshot.Node) {
	d.reader.with(*old.Last, func(then *trees) {
		var walk func(path string, a, b *snapshot.Node, at [2]depth)
		walk = func(path string, a, b *snapshot.Node, at [2]depth) {
			if a == nil || !d.mayMatch(path) {
				return
			}
			isFolder := a.Type == snapshot.Dir
			isThere := b != nil && isFolder == (b.Type == snapshot.Dir)
			switch {
			case !isThere && !w.showsDeletion(path):
				d.leftOut = append(d.leftOut, Gone{Path: path, Node: brief(a), Last: old.Last})
			case isFolder:
				left, right := then.cursor(a, at[0]), now.cursor(b, at[1])
				pairs(ctx, left, right, path, func(path string, a, b *snapshot.Node) {
					walk(path, a, b, [2]depth{left.below(path), right.below(path)})
				})
			case !isThere && d.isWanted(path, a):
				d.note(Gone{Path: path, Node: brief(a), Last: old.Last, By: w.snap})
			}
		}
		walk(old.Path, old.Node, node, [2]depth{})
	})
}

// note keeps the newest version of a path. Sources that overlap find the same deletion, each with its own last version.
func (d *deletions) note(g Gone) {
	known, isKnown := d.gone[g.Path]
	if !isKnown || d.place[g.Last] > d.place[known.Last] {
		d.gone[g.Path] = g
	}
}

func (d *deletions) mayMatch(path string) bool {
	names := d.query.Names
	isAll := names.Empty() || path == ""
	return isAll || names.Match(path) || names.Below(path)
}

func (d *deletions) isWanted(path string, n *snapshot.Node) bool {
	isNamed := d.query.Names.Empty() || d.query.Names.Match(path)
	return isNamed && d.query.accepts(n)
}

// revisit compares what earlier backups have left out with a snapshot that has looked there.
func (d *deletions) revisit(ctx context.Context, w *witness, now *trees) {
	waiting := d.leftOut
	d.leftOut = nil
	for _, old := range waiting {
		node, isKnown := d.lookUp(ctx, w, now, old.Path)
		if !isKnown {
			d.leftOut = append(d.leftOut, old)
			continue
		}
		d.compare(ctx, w, now, old, node)
	}
}

// confirm settles each deletion about which a snapshot knows, and returns those that it confirms. The others have come
// back. It is called with the newest snapshot first.
func (d *deletions) confirm(ctx context.Context, w *witness) (confirmed []Gone) {
	d.reader.with(*w.snap, func(now *trees) {
		for path, g := range d.gone {
			node, isKnown := (*snapshot.Node)(nil), true
			if g.By != w.snap {
				node, isKnown = d.lookUp(ctx, w, now, path)
			}
			if !isKnown {
				continue
			}
			delete(d.gone, path)
			if node == nil || node.Type == snapshot.Dir {
				confirmed = append(confirmed, g)
			}
		}
	})
	return confirmed
}

// lookUp returns a snapshot's node at a path; nil if the path did not exist. It reads nothing unless the backup has looked there.
func (d *deletions) lookUp(ctx context.Context, w *witness, in *trees, path string) (_ *snapshot.Node, isKnown bool) {
	if !w.scope.Covers(path) && !w.scope.Leads(path) {
		return nil, false
	}
	node, err := d.lookups.find(ctx, in, path)
	if err != nil {
		in.fail(ctx, path, err)
		return nil, false
	}
	return node, node != nil || w.showsDeletion(path)
}
