package past

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Growth is a folder, or a source that is one file, whose size has increased between two snapshots.
type Growth struct {
	From, To      *catalog.Snapshot
	Path          string
	Before, After int64
}

// Growth compares the first and last complete snapshot of each source, down to so many levels below its
// paths, and returns the top folders by bytes gained. Snaps are in order, oldest first.
func (z Sizer) Growth(ctx context.Context, snaps []catalog.Snapshot, levels, top int) []Growth {
	g := growing{search: z.search, top: top}
	for _, ends := range sourceEnds(snaps) {
		z.reader.with(ends[0], func(a *trees) {
			z.reader.with(ends[1], func(b *trees) {
				g.sides = [2]*trees{a, b}
				if ends[1].Info.CheckLayout(ctx, b, "/") != nil { // an import of relative paths
					g.source(ctx, "/", levels)
					return
				}
				for _, p := range ends[1].Info.Paths {
					g.source(ctx, snapshot.PathIn(string(p)), levels)
				}
			})
		})
	}
	return g.found
}

func sourceEnds(snaps []catalog.Snapshot) (ends [][2]catalog.Snapshot) {
	for _, s := range catalog.Preferred(snaps) {
		if !s.Open || s.Info.Partial || len(s.Info.Emptied) > 0 {
			continue
		}
		if i := slices.IndexFunc(ends, func(e [2]catalog.Snapshot) bool { return e[0].SameSource(s) }); i >= 0 {
			ends[i][1] = s
		} else {
			ends = append(ends, [2]catalog.Snapshot{s, s})
		}
	}
	return slices.DeleteFunc(ends, func(e [2]catalog.Snapshot) bool { return e[0].Info.Root == e[1].Info.Root })
}

type growing struct {
	search *search
	sides  [2]*trees
	top    int
	found  []Growth
}

func (g *growing) source(ctx context.Context, path string, levels int) {
	var nodes [2]*snapshot.Node
	for i, t := range g.sides {
		var err error
		if nodes[i], err = snapshot.Find(ctx, t, t.snap.Info.Root, path); err != nil && !errors.Is(err, snapshot.ErrNotFound) {
			t.fail(ctx, path, err)
			return
		}
	}
	g.compare(ctx, strings.TrimSuffix(path, "/"), nodes, [2]depth{}, levels)
}

func (g *growing) compare(ctx context.Context, path string, nodes [2]*snapshot.Node, d [2]depth, levels int) {
	var sums [2]summary
	for i, n := range nodes {
		if n != nil && n.Type == snapshot.Dir {
			sums[i] = g.search.summarize(ctx, g.sides[i], subtree{id: n.Tree}, d[i])
		} else if n != nil {
			sums[i].count(n)
		}
		if sums[i].Entries() > maxEntries {
			g.sides[i].fail(ctx, path, snapshot.ErrManyNodes)
			return
		}
		if sums[i].failedIn != nil {
			reporter{g.search, g.sides[i], func(Match) {}}.report(ctx, subtree{id: n.Tree}, path, d[i])
			return
		}
	}
	if sums[1].Bytes > sums[0].Bytes {
		g.rank(Growth{g.sides[0].snap, g.sides[1].snap, cmp.Or(path, "/"), sums[0].Bytes, sums[1].Bytes})
	}
	if levels == 0 {
		return
	}
	a, b := g.sides[0].cursor(nodes[0], d[0]), g.sides[1].cursor(nodes[1], d[1])
	pairs(ctx, a, b, path, func(path string, x, y *snapshot.Node) {
		if y != nil && y.Type == snapshot.Dir {
			g.compare(ctx, path, [2]*snapshot.Node{x, y}, [2]depth{a.below(path), b.below(path)}, levels-1)
		}
	})
}

func (g *growing) rank(next Growth) {
	i, _ := slices.BinarySearchFunc(g.found, next, func(a, b Growth) int {
		return cmp.Or(cmp.Compare(b.After-b.Before, a.After-a.Before), cmp.Compare(a.Path, b.Path))
	})
	g.found = slices.Insert(g.found, i, next)
	g.found = g.found[:min(len(g.found), g.top)]
}
