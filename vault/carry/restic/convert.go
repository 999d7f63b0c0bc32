package restic

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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

// converter writes restic's trees into commits. It remembers what files and folders have become, and reads them again
// only if it has had to forget them, or if the commit cannot reuse them.
type converter struct {
	repo    *Repository
	read    *atomic.Int64 // bytes of files and listings
	folders snapshot.Memo[ID, *folder]
	files   snapshot.Memo[ID, *file] // by contentKey

	to     snapshot.Store
	reuser snapshot.Reuser
	early  map[ID]listing // see readAhead
	open   int            // bytes of the listings from the root to the current folder
}

// folder is a converted tree blob.
type folder struct {
	tree    seal.ChunkID
	stats   snapshot.Stats // of all below it, as are the other fields
	dropped Dropped
	levels  int
	needs   snapshot.Needs
}

func newConverter(r *Repository, read *atomic.Int64) *converter {
	c := &converter{repo: r, read: read}
	c.folders.Room = snapshot.UsualRoom()
	c.files.Room = 8 * snapshot.UsualRoom() // a forgotten file is read from the repository again
	return c
}

func (c *converter) convert(ctx context.Context, s Snapshot, to snapshot.Store) (*folder, error) {
	c.to, c.early = to, map[ID]listing{}
	c.reuser.Begin(to)
	return c.folder(ctx, s.Tree, "", 0)
}

func (c *converter) folder(ctx context.Context, id ID, path string, level int) (*folder, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	l, isEarly := c.early[id]
	delete(c.early, id)
	known, _ := c.folders.Get(id)
	if level > snapshot.MaxLevels || known != nil && level+known.levels > snapshot.MaxLevels || c.open > maxDocument {
		return nil, unreadable{path, errDeep}
	}
	if known != nil && c.reuser.Renew(&known.needs) {
		return known, nil
	}
	if !isEarly || l.err != nil {
		l = c.repo.readListing(id, maxDocument)
	}
	c.read.Add(int64(l.size))
	if l.err != nil {
		return nil, unreadable{path, l.err}
	}
	size := l.size + len(path)
	c.open += size
	defer func() { c.open -= size }()
	f := &folder{}
	err := c.fill(ctx, f, l.entries, path, level)
	if err == nil {
		c.reuser.Finish(&f.needs)
		c.folders.Put(id, f, 256+f.needs.Bulk(), f.stats.Files+f.stats.Dirs)
	} else if errors.Is(err, snapshot.ErrTree) && !errors.As(err, new(unreadable)) {
		err = unreadable{path, err}
	}
	return f, err
}

// fill stores a folder's files, then its subfolders, then its listing.
func (c *converter) fill(ctx context.Context, f *folder, entries []node, path string, level int) (err error) {
	files, err := c.storeFiles(ctx, entries, path)
	if err != nil {
		return err
	}
	sink := f.needs.Into(c.to)
	nodes := make([]snapshot.Node, 0, len(entries))
	for i, e := range entries {
		if e.irregular() {
			f.dropped.Irregular++
			continue
		}
		n := e.metadata()
		switch n.Type {
		case snapshot.File:
			f.needs.Add(&files[0].needs)
			err, files = n.SetContent(ctx, sink, files[0].content), files[1:]
			f.stats.Files++
			f.stats.Bytes += n.Size
		case snapshot.Dir:
			c.readAhead(entries[i:])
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
	f.needs.Add(&sub.needs)
	f.levels = max(f.levels, sub.levels+1)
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
