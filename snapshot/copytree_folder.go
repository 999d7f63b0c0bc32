package snapshot

import (
	"context"
	"fmt"
	"slices"

	"github.com/zeebo/blake3"

	"holdfast/seal"
)

// copiedPart is what a part of the original has added to the copy of its folder. The copy may be cut in other places.
type copiedPart struct {
	copySum
	parts []seal.ChunkID // that were finished
	rest  []byte         // encoded nodes of the one that was begun
	count int            // of those
}

// copyFolder is the Job of a Copier.
type copyFolder struct {
	*copying
	at       copyPlace
	excludes bool
	earlier  earlierDir
	writer   DirWriter
	sum      copySum
}

func (c *copying) newFolder(at copyPlace) *copyFolder {
	excludes := c.Exclude != nil
	if excludes && c.MayExclude != nil {
		excludes = c.MayExclude(at.Path)
	}
	return &copyFolder{copying: c, at: at, excludes: excludes, earlier: earlierDir{copy: c.Earlier, at: at}}
}

// Setting has the nodes that wait in the writer, since they decide where the next cut is.
func (f *copyFolder) Setting() string {
	setting := "two vaults"
	if f.SameKeys {
		setting = "one vault"
	}
	if f.excludes {
		setting += ", excluding in " + f.at.Path
	}
	if f.writer.count > 0 {
		waiting := blake3.Sum256(f.writer.nodes)
		setting += "\x00" + string(waiting[:])
	}
	return setting
}

// readsAhead is false beside an earlier copy, whose unchanged folders are not fetched from the source.
func (f *copyFolder) readsAhead() bool { return f.at.before == seal.ChunkID{} }

func (f *copyFolder) settingBelow(n *Node) (string, bool) {
	return f.newFolder(copyPlace{Folder: f.at.Below(n)}).Setting(), !f.isExcluded(n)
}

func (f *copyFolder) Recall(_ context.Context, _ Part, done *copiedPart) bool {
	if !f.Memory.reuser.Renew(&done.needs) {
		return false
	}
	_ = f.sum.add(&done.copySum) // the walker has counted the nodes
	for _, path := range done.excluded {
		f.tellExcluded(path)
	}
	f.writer.parts = append(f.writer.parts, done.parts...)
	f.writer.nodes, f.writer.count = append(f.writer.nodes[:0], done.rest...), done.count
	f.earlier.isOpen = false
	return true
}

func (f *copyFolder) tellExcluded(path string) {
	if f.Excluded != nil {
		f.Excluded(path)
	}
}

func (f *copyFolder) Visit(ctx context.Context, p Part, nodes *DirReader) (*copiedPart, int, error) {
	done, before := &copiedPart{}, len(f.writer.parts)
	f.writer.sink = done.needs.Into(f.To)
	f.writer.Expect(len(nodes.Nodes()))
	err := f.storeShort(ctx, nodes.Nodes())
	if err == nil {
		err = nodes.Each(ctx, func(n *Node) error { return f.node(ctx, n, &done.copySum) })
	}
	if err == nil && p.IsLast && f.writer.count > 0 {
		err = f.writer.flush(ctx)
	}
	if err != nil {
		return nil, Forget, err
	}
	f.Memory.reuser.Finish(&done.needs)
	done.parts = slices.Clone(f.writer.parts[before:])
	done.rest, done.count = append([]byte(nil), f.writer.nodes...), f.writer.count
	return done, done.bulk(), f.sum.add(&done.copySum)
}

func (p *copiedPart) bulk() int {
	if p.isUnfit {
		return Forget
	}
	bulk := 256 + p.needs.Bulk() + len(p.parts)*len(seal.ChunkID{}) + len(p.rest)
	for _, path := range p.excluded {
		bulk += 16 + len(path)
	}
	return bulk
}

func (f *copyFolder) isExcluded(n *Node) bool { return f.excludes && f.Exclude(f.at.PathOf(n), n) }

// node copies a node with all that is below it, unless it is excluded or lost.
func (f *copyFolder) node(ctx context.Context, n *Node, sum *copySum) error {
	if f.isExcluded(n) {
		sum.exclude(f.at.PathOf(n))
		f.tellExcluded(f.at.PathOf(n))
		return nil
	}
	err := f.below(ctx, n, sum)
	if f.Gaps.takes(err) {
		sum.isUnfit = true
		f.Gaps.Found(f.at.PathOf(n), err)
		return nil
	}
	if err != nil {
		return err
	}
	return f.writer.Add(ctx, n)
}

// below copies what a node names, and makes it name the copy.
func (f *copyFolder) below(ctx context.Context, n *Node, sum *copySum) error {
	switch n.Type {
	case Dir:
		before, became := f.earlier.find(ctx, n)
		tree, inner, err := f.dir(ctx, copyPlace{f.at.Below(n), before.Tree, became.Tree})
		if err != nil {
			return err
		}
		n.Tree = tree
		inner.stats.Dirs++
		return sum.add(inner)
	case File:
		if err := f.file(ctx, n, &f.earlier, &sum.needs); err != nil {
			return fmt.Errorf("copy %q: %w", f.at.PathOf(n), err)
		}
		return sum.stats.addCopied(Stats{Files: 1, Bytes: n.Size})
	}
	return sum.stats.addCopied(Stats{Others: 1})
}
