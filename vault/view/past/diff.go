package past

import (
	"context"
	"fmt"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Side is a folder or file of a snapshot.
type Side struct {
	Snapshot catalog.Snapshot
	Path     string
}

// Change is a path that differs. Modifier is + (added), - (removed), T (type), M (content), M? (content,
// although size and times are the same) or U (metadata only).
type Change struct {
	Path     string // from the compared folders on; a folder's ends with a slash
	Modifier string
}

// DiffOptions say what Diff looks at.
type DiffOptions struct {
	Metadata bool // also report U
	Chunks   bool // count chunks, which takes reading the unchanged folders too
	Changed  func(Change)
}

// Difference sums up changes.
type Difference struct {
	Added, Removed             Totals
	ChangedFiles               int64
	AddedChunks, RemovedChunks Usage // that only one side has; without stored sizes
}

// Diff reports the changes from one side to the other, in the order of names. The error says that a
// side's path is not there or cannot be reached.
func (r Reader) Diff(ctx context.Context, from, to Side, o DiffOptions) (_ Difference, err error) {
	d := differ{DiffOptions: o}
	r.with(from.Snapshot, func(a *trees) {
		r.with(to.Snapshot, func(b *trees) {
			d.sides = [2]*trees{a, b}
			err = d.run(ctx, [2]string{from.Path, to.Path})
		})
	})
	return d.sum, err
}

type differ struct {
	DiffOptions
	sides [2]*trees
	sum   Difference
}

func (d *differ) run(ctx context.Context, paths [2]string) (err error) {
	var tops [2]*snapshot.Node
	for i, t := range d.sides {
		if paths[i], err = t.snap.Info.Spell(ctx, t, paths[i]); err == nil {
			tops[i], err = snapshot.Find(ctx, t, t.snap.Info.Root, paths[i])
		}
		if err != nil {
			return fmt.Errorf("snapshot %.8s: %w", t.snap.ID(), err)
		}
	}
	if tops[0].Type != snapshot.Dir || tops[1].Type != snapshot.Dir {
		d.compare(ctx, "/"+string(tops[1].Name), tops[0], tops[1])
	}
	d.folders(ctx, "", d.sides[0].cursor(tops[0], depth{}), d.sides[1].cursor(tops[1], depth{}))
	if d.Chunks && contentID(tops[0]) != contentID(tops[1]) {
		c, alone := census{}, make([]Usage, 2)
		c.count(maxChunks, &Usage{}, alone, func() {
			for i, t := range d.sides {
				c.take(ctx, t, tops[i], int32(i))
			}
		})
		d.sum.RemovedChunks, d.sum.AddedChunks = alone[0], alone[1]
	}
	return nil
}

func (d *differ) folders(ctx context.Context, path string, a, b *cursor) {
	pairs(ctx, a, b, path, func(path string, x, y *snapshot.Node) {
		d.compare(ctx, path, x, y)
		d.folders(ctx, path, a.trees.cursor(x, a.below(path)), b.trees.cursor(y, b.below(path)))
	})
}

// likeness says in what two nodes of one type agree.
type likeness struct {
	content, metadata bool
	stamps            bool // size and times, which say that the content is the same
}

func (d *differ) compare(ctx context.Context, path string, a, b *snapshot.Node) {
	var like likeness
	if a != nil && b != nil && a.Type == b.Type {
		like.content = a.Type == snapshot.Dir || sameContent(ctx, path, d.sides, a, b)
		like.metadata = sameMetadata(a, b)
		isSameFile := a.CTime == b.CTime && a.Inode == b.Inode
		like.stamps = isSameFile && a.Size == b.Size && like.metadata
	}
	d.report(path, a, b, like)
}

// report counts and names a path if its nodes differ. One of them may be nil.
func (d *differ) report(path string, a, b *snapshot.Node, like likeness) {
	var modifier string
	shown := b
	switch {
	case a == nil:
		modifier = "+"
		d.sum.Added.count(b)
	case b == nil:
		modifier, shown = "-", a
		d.sum.Removed.count(a)
	case a.Type != b.Type:
		modifier = "T"
		d.sum.Removed.count(a)
		d.sum.Added.count(b)
	case !like.content:
		modifier = "M"
		d.sum.ChangedFiles++
		if a.Type == snapshot.File && like.stamps {
			modifier = "M?"
		}
	case d.Metadata && !like.metadata:
		modifier = "U"
	default:
		return
	}
	if shown.Type == snapshot.Dir {
		path += "/"
	}
	d.Changed(Change{path, modifier})
}
