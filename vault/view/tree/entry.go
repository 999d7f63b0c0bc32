package tree

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// longPath is the longest path of a folder that is opened, in bytes.
const longPath = 32 << 10

// Entry is a file, folder or link of a Tree. What it points to is shared and never changed.
type Entry struct {
	Name     string
	Node     *snapshot.Node
	Snapshot *catalog.Snapshot // nil above the snapshots
	Path     string            // within Snapshot, or else within the Tree; begins with a slash

	target *Entry // of latest
}

// IsDir reports whether the entry is a folder.
func (e Entry) IsDir() bool { return e.Node.Type == snapshot.Dir }

// Follow turns the link latest into its snapshot's folder. Stored links are never followed.
func (e Entry) Follow() Entry {
	if e.target == nil {
		return e
	}
	to := *e.target
	to.Name = e.Name
	return to
}

// child copies the node, so that an entry does not keep its whole directory in memory.
func (e Entry) child(n snapshot.Node) Entry {
	return Entry{Name: string(n.Name), Node: &n, Snapshot: e.Snapshot, Path: strings.TrimSuffix(e.Path, "/") + "/" + string(n.Name)}
}

func (e Entry) checkDepth() error {
	if len(e.Path) > longPath || strings.Count(e.Path, "/") > snapshot.MaxDepth {
		return fmt.Errorf("%w: too many levels of directories", snapshot.ErrTree)
	}
	return nil
}

// Root returns the top folder.
func (t *Tree) Root() Entry { return t.layout.Load().folder("/") }

// Find returns the entry at a path of the Tree, following latest.
func (t *Tree) Find(ctx context.Context, path string) (e Entry, err error) {
	e = t.Root()
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		if e, err = t.Lookup(ctx, e, name); err != nil {
			return Entry{}, err
		}
		e = e.Follow()
	}
	return e, nil
}

// Lookup returns one entry of a folder. In ids, a whole ID is found although it is not listed.
func (t *Tree) Lookup(ctx context.Context, dir Entry, name string) (Entry, error) {
	if !dir.IsDir() {
		return Entry{}, ErrNotFound
	}
	if dir.Snapshot == nil {
		entries, err := t.above(ctx, dir)
		if e, ok := entries[name]; ok || err != nil {
			return e, err
		}
		if e, ok := t.layout.Load().byID[name]; ok && dir.Path == "/ids" {
			return e, nil
		}
		return Entry{}, ErrNotFound
	}
	n, err := t.search(ctx, dir, []byte(name))
	if err != nil {
		return Entry{}, t.failed(ctx, dir, err)
	}
	if n == nil {
		return Entry{}, ErrNotFound
	}
	return dir.child(*n), nil
}

// above returns the entries of a folder above the snapshots. Only that of the buckets can fail.
func (t *Tree) above(ctx context.Context, dir Entry) (map[string]Entry, error) {
	if dir.Path == BucketsPath {
		return t.bucketFolders(ctx)
	}
	return t.layout.Load().folders[dir.Path], nil
}

// List yields a folder's entries in the order of their names. Nothing follows an error.
func (t *Tree) List(ctx context.Context, dir Entry) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for c := t.Cursor(dir); ; {
			e, ok, err := c.Next(ctx)
			if err != nil {
				yield(Entry{}, err)
			}
			if !ok || !yield(e, nil) {
				return
			}
		}
	}
}

// Cursor is a place in a folder's listing, for one goroutine at a time.
type Cursor struct {
	t     *Tree
	dir   Entry
	above []Entry // what is left of a folder above the snapshots
	begun bool    // above was filled

	part, next int
	last       string
}

// Cursor returns the beginning of a folder. It reads nothing.
func (t *Tree) Cursor(dir Entry) *Cursor { return &Cursor{t: t, dir: dir} }

// Next returns the next entry; ok is false after the last. An error leaves the cursor where it is.
func (c *Cursor) Next(ctx context.Context) (e Entry, ok bool, err error) {
	if c.dir.Snapshot == nil && !c.begun {
		entries, err := c.t.above(ctx, c.dir)
		if err != nil {
			return Entry{}, false, err
		}
		c.above, c.begun = slices.SortedFunc(maps.Values(entries), func(a, b Entry) int { return strings.Compare(a.Name, b.Name) }), true
	}
	if c.dir.Snapshot == nil {
		if ok = len(c.above) > 0; ok {
			e, c.above = c.above[0], c.above[1:]
		}
		return e, ok, nil
	}
	if e, ok, err = c.nextStored(ctx); err != nil {
		err = c.t.failed(ctx, c.dir, err)
	}
	return e, ok, err
}
