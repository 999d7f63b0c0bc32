package carry

import (
	"context"
	"fmt"

	"holdfast/seal"
	"holdfast/snapshot"
)

// This file holds the rule that a replacement has the files of its original, without the excluded ones. It compares
// the two stored trees, and trusts nothing that the writer remembers.

var errFilesDiffer = fmt.Errorf("%w: their files differ", ErrIncomplete)

// comparisons remembers what was found to be right.
type comparisons struct {
	pairs  snapshot.Once[counterpart]
	shared snapshot.Once[struct{}] // parts in which nothing is excluded
}

// counterpart is what a replacement has in place of a part of the original.
type counterpart struct {
	tree  seal.ChunkID // of its whole folder
	nodes snapshot.Stretch
}

// comparison is that of one snapshot and its replacement.
type comparison struct {
	*comparisons
	exclude *snapshot.Matcher // may be nil
	most    int64
	made    snapshot.Source
	walker  *snapshot.Walker[counterpart]
}

func (c *comparisons) compare(ctx context.Context, old, made snapshot.Folder, exclude *snapshot.Matcher, most int64) error {
	run := comparison{c, exclude, most, made.Source, c.pairs.Walker("walk", most)}
	return run.dir(ctx, old, made.Tree)
}

func (c *comparison) dir(ctx context.Context, old snapshot.Folder, made seal.ChunkID) error {
	if old.Tree == made {
		return c.nothingExcluded(ctx, old)
	}
	return c.walker.Dir(ctx, old, &folderPair{comparison: c, old: old, tree: made})
}

func (c *comparison) nothingExcluded(ctx context.Context, at snapshot.Folder) error {
	if !mayMatchIn(c.exclude, at.Path) {
		return nil
	}
	_, err := snapshot.Fold[struct{}]{
		Once: &c.shared, Setting: func(path string) string { return path },
		Node: func(_ *struct{}, path string, n *snapshot.Node) error {
			switch {
			case c.exclude.Excludes(path):
				return errFilesDiffer
			case n.Type == snapshot.Dir && !mayMatchIn(c.exclude, path):
				return snapshot.SkipDir
			}
			return nil
		},
	}.Run(ctx, at, c.most)
	return err
}

// folderPair is the snapshot.Job for a folder of the original. It reads that of the replacement in step.
type folderPair struct {
	*comparison
	old   snapshot.Folder
	tree  seal.ChunkID
	nodes *snapshot.DirReader // of tree; nil until it is needed
}

func (f *folderPair) Setting() string { return f.old.Path }

func (f *folderPair) open(ctx context.Context) error {
	if f.nodes != nil {
		return nil
	}
	nodes, err := snapshot.NewDirReader(ctx, f.made, f.tree, f.old.Level)
	if err != nil {
		return fmt.Errorf("walk %q: %w", f.old.Path, err)
	}
	f.nodes = nodes
	return nil
}

// Recall leaves the last of several parts to a visit, which sees that nothing follows.
func (f *folderPair) Recall(ctx context.Context, p snapshot.Part, known counterpart) bool {
	if p.IsLast {
		return p.IsWhole() && known.tree == f.tree
	}
	return f.open(ctx) == nil && f.nodes.Pass(known.nodes)
}

func (f *folderPair) Visit(ctx context.Context, p snapshot.Part, old *snapshot.DirReader) (counterpart, int, error) {
	if err := f.open(ctx); err != nil {
		return counterpart{}, snapshot.Forget, err
	}
	since := f.nodes.Mark()
	err := old.Each(ctx, func(n *snapshot.Node) error { return f.node(ctx, n) })
	found := counterpart{f.tree, since()}
	if err == nil && p.IsLast {
		err = f.nodes.Each(ctx, func(*snapshot.Node) error { return errFilesDiffer })
	}
	return found, found.nodes.Bulk(), err
}

func (f *folderPair) node(ctx context.Context, n *snapshot.Node) error {
	if f.exclude.Excludes(f.old.PathOf(n)) {
		return nil
	}
	next, err := f.nodes.Read(ctx)
	if snapshot.IsEnd(err) {
		return errFilesDiffer
	}
	if err != nil {
		return fmt.Errorf("walk %q: %w", f.old.Path, err)
	}
	other, tree := *next, next.Tree
	other.Tree = n.Tree
	if !n.Equal(&other) {
		return errFilesDiffer
	}
	if n.Type != snapshot.Dir {
		return nil
	}
	f.nodes.Rest()
	return f.dir(ctx, f.old.Below(n), tree)
}
