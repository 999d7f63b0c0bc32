package restic

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"holdfast/seal"
	"holdfast/snapshot"
)

var errDeep = fmt.Errorf("%w: folders are nested too deeply", ErrUnsupported)

// unreadable is a fault of one snapshot, and not of the vault.
type unreadable struct {
	path string
	err  error
}

func (u unreadable) Error() string { return fmt.Sprintf("%.200q: %v", cmp.Or(u.path, "/"), u.err) }
func (u unreadable) Unwrap() error { return u.err }

// Dropped counts what a vault has no form for.
type Dropped struct {
	Irregular int64 // entries of no known kind, of which restic has no content
	Windows   int64 // entries that are stored without their Windows attributes and access lists
	Xattrs    int64 // entries that are stored without some of their extended attributes
}

// converter writes restic's trees into commits. It remembers what the files and folders of each
// source's last snapshot have become, and reads them again only if the commit cannot reuse them.
type converter struct {
	repo    *Repository
	read    *atomic.Int64 // bytes of files and listings
	folders map[ID]*folder
	files   map[ID]*file   // by contentKey
	last    map[string]int // by source: the pass of its last snapshot

	to   snapshot.Store
	pass int // counts the calls of convert
	open int // bytes of the listings from the root to the current folder
}

// folder is a converted tree blob.
type folder struct {
	tree    seal.ChunkID
	stats   snapshot.Stats // of all below it, as are dropped and levels
	dropped Dropped
	levels  int

	objects []seal.ChunkID // its own tree objects, and its files' chunk lists
	files   []*file
	folders []*folder
	pass    int // the last one whose commit refers to all of it
}

func newConverter(r *Repository, read *atomic.Int64) *converter {
	return &converter{repo: r, read: read, folders: map[ID]*folder{}, files: map[ID]*file{}, last: map[string]int{}}
}

func (c *converter) convert(ctx context.Context, s Snapshot, to snapshot.Store) (*folder, error) {
	c.to = to
	c.pass++
	root, err := c.folder(ctx, s.Tree, "", 0)
	if err != nil {
		return nil, err
	}
	c.last[s.source()] = c.pass
	current := map[int]bool{}
	for _, pass := range c.last {
		current[pass] = true
	}
	maps.DeleteFunc(c.folders, func(_ ID, f *folder) bool { return !current[f.pass] })
	maps.DeleteFunc(c.files, func(_ ID, f *file) bool { return !current[f.pass] })
	return root, nil
}

// reuse makes the commit refer to all of a folder, and reports whether it could.
func (c *converter) reuse(f *folder) bool {
	if f.pass == c.pass {
		return true
	}
	ok := every(f.objects, func(id seal.ChunkID) bool { return c.to.Reuse(seal.KindTree, id) }) &&
		every(f.files, c.reuseFile) && every(f.folders, c.reuse)
	if ok {
		f.pass = c.pass
	}
	return ok
}

func every[T any](all []T, ok func(T) bool) bool {
	return !slices.ContainsFunc(all, func(v T) bool { return !ok(v) })
}

func (c *converter) folder(ctx context.Context, id ID, path string, level int) (*folder, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	known := c.folders[id]
	if level > snapshot.MaxLevels || known != nil && level+known.levels > snapshot.MaxLevels || c.open > maxDocument {
		return nil, unreadable{path, errDeep}
	}
	if known != nil && c.reuse(known) {
		return known, nil
	}
	p, err := c.repo.readBlob(id, maxDocument)
	if err != nil {
		return nil, unreadable{path, err}
	}
	size := len(p) + len(path)
	c.read.Add(int64(len(p)))
	c.open += size
	defer func() { c.open -= size }()
	entries, err := parseTree(p)
	if err != nil {
		return nil, unreadable{path, err}
	}
	f := &folder{pass: c.pass}
	if err = c.fill(ctx, f, entries, path, level); err == nil {
		c.folders[id] = f
	} else if errors.Is(err, snapshot.ErrTree) && !errors.As(err, new(unreadable)) {
		err = unreadable{path, err}
	}
	return f, err
}

// fill stores a folder's files, then its subfolders, then its listing.
func (c *converter) fill(ctx context.Context, f *folder, entries []node, path string, level int) (err error) {
	if f.files, err = c.storeFiles(ctx, entries, path); err != nil {
		return err
	}
	sink, files := recorder{c.to, f}, f.files
	nodes := make([]snapshot.Node, 0, len(entries))
	for _, e := range entries {
		if e.irregular() {
			f.dropped.Irregular++
			continue
		}
		n := e.metadata()
		switch n.Type {
		case snapshot.File:
			err, files = n.SetContent(ctx, sink, files[0].content), files[1:]
			f.stats.Files++
			f.stats.Bytes += n.Size
		case snapshot.Dir:
			var sub *folder
			if sub, err = c.folder(ctx, e.Subtree, path+"/"+e.Name, level+1); err == nil {
				n.Tree, err = sub.tree, f.add(sub)
			}
		default:
			f.stats.Others++
		}
		if err != nil {
			return err
		}
		if len(e.Windows) > 0 {
			f.dropped.Windows++
		}
		if !n.FitXattrs() {
			f.dropped.Xattrs++
		}
		nodes = append(nodes, n)
	}
	f.tree, err = snapshot.StoreDirectory(ctx, sink, nodes)
	return err
}

func (f *folder) add(sub *folder) error {
	f.folders, f.levels = append(f.folders, sub), max(f.levels, sub.levels+1)
	f.stats.Files += sub.stats.Files
	f.stats.Dirs += sub.stats.Dirs + 1
	f.stats.Others += sub.stats.Others
	f.stats.Bytes += sub.stats.Bytes
	f.dropped.Irregular += sub.dropped.Irregular
	f.dropped.Windows += sub.dropped.Windows
	f.dropped.Xattrs += sub.dropped.Xattrs
	if f.stats.Files+f.stats.Dirs+f.stats.Others > snapshot.MaxCopied {
		return snapshot.ErrManyNodes
	}
	return nil
}

// recorder notes the tree objects that a folder consists of.
type recorder struct {
	snapshot.Sink
	folder *folder
}

func (r recorder) Tree(ctx context.Context, object []byte) (seal.ChunkID, error) {
	id, err := r.Sink.Tree(ctx, object)
	r.folder.objects = append(r.folder.objects, id)
	return id, err
}
