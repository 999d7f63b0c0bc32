package past

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Data is an open snapshot, such as a catalog.View.
type Data interface {
	catalog.Data
	SizeOf(lane ident.PublicKey, kind seal.Kind, id seal.ChunkID) (stored, coded int64, err error)
}

// Reader reads snapshots. Its functions, and those passed to its methods, are called one at a time.
// If the context ends, methods return early and their results are void.
type Reader struct {
	Open func(context.Context, catalog.Snapshot) (Data, error)
	// Failed is told of each path that could not be read. The result lacks what is there.
	Failed func(s catalog.Snapshot, path string, err error)

	remembered *remembered // see SharedWith
}

// Limits for one snapshot.
const (
	maxEntries = snapshot.MaxCopied
	maxObjects = 1 << 24  // tree objects read
	maxLevels  = 1000     // as in a restore
	maxHeld    = 64 << 20 // bytes of tree objects and paths from the root to one folder
	workers    = 16
)

var (
	errDeep  = fmt.Errorf("%w: too many levels of directories", snapshot.ErrTree)
	errWork  = fmt.Errorf("%w: more than %d tree objects", snapshot.ErrTree, maxObjects)
	errKind  = fmt.Errorf("%w: not a directory", snapshot.ErrTree)
	errOrder = fmt.Errorf("%w: parts out of order", snapshot.ErrTree)
)

// depth is the position of a tree object in a walk.
type depth struct {
	level, held int
	part        bool // of a directory, so it must hold nodes
}

// below returns the position of what an object of that kind and size refers to.
func (d depth) below(kind snapshot.TreeKind, size int) depth {
	if kind == snapshot.Parts {
		return depth{d.level, d.held + size, true}
	}
	return depth{d.level + 1, d.held + size, false}
}

func (d depth) check() error {
	if d.level > maxLevels || d.held > maxHeld {
		return errDeep
	}
	return nil
}

// trees reads the tree objects of one snapshot. It opens the snapshot only when the first is needed.
type trees struct {
	Data
	reader Reader
	snap   *catalog.Snapshot

	once             sync.Once
	err              error // of opening
	objects, entries atomic.Int64
	failures         int
	slots            chan struct{}
}

// with calls f for a snapshot, unless it is closed to this machine.
func (r Reader) with(s catalog.Snapshot, f func(*trees)) {
	if !s.Open {
		r.Failed(s, "/", s.Closed)
		return
	}
	t := &trees{reader: r, snap: &s, slots: make(chan struct{}, workers-1)}
	f(t)
	t.closeIfOpen()
}

func (t *trees) closeIfOpen() {
	if t.Data != nil && t.err == nil {
		t.Close()
	}
}

// Tree implements snapshot.Source.
func (t *trees) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case t.objects.Add(1) > maxObjects:
		return nil, errWork
	case t.entries.Load() > maxEntries:
		return nil, snapshot.ErrManyNodes
	}
	if object, ok := t.reader.remembered.get(id); ok {
		return object, nil
	}
	if err := t.open(ctx); err != nil {
		return nil, err
	}
	object, err := t.Data.Tree(ctx, id)
	if err != nil {
		return nil, err
	}
	t.reader.remembered.put(id, object)
	return object, nil
}

// open must succeed before Data is used.
func (t *trees) open(ctx context.Context) error {
	t.once.Do(func() { t.Data, t.err = t.reader.Open(ctx, *t.snap) })
	return t.err
}

// directory reads a directory or a part of one, and returns its size in bytes.
func (t *trees) directory(ctx context.Context, id seal.ChunkID, d depth) (snapshot.Tree, int, error) {
	if err := d.check(); err != nil {
		return snapshot.Tree{}, 0, err
	}
	p, err := t.Tree(ctx, id)
	if err != nil {
		return snapshot.Tree{}, 0, err
	}
	o, err := snapshot.ParseTree(p)
	if o.Kind == snapshot.ChunkList || d.part && o.Kind == snapshot.Parts {
		return snapshot.Tree{}, 0, errKind
	}
	t.entries.Add(int64(len(o.Nodes) + len(o.Parts)))
	return o, len(p), err
}

// fail reports a path. It is not for the goroutines of each.
func (t *trees) fail(ctx context.Context, path string, err error) {
	if path == "" {
		path = "/"
	}
	if t.failures++; ctx.Err() == nil && t.failures <= snapshot.MaxFailures {
		t.reader.Failed(*t.snap, path, err)
	}
}

// each calls f for 0 to n-1, in parallel as far as workers are free, and waits. Calls may be nested.
func (t *trees) each(n int, f func(i int)) {
	var all sync.WaitGroup
	var next atomic.Int64
	take := func() int { return int(next.Add(1) - 1) }
	for i := take(); i < n; i = take() {
		if i == n-1 {
			f(i)
			break
		}
		select {
		case t.slots <- struct{}{}:
			all.Go(func() {
				for k := i; k < n; k = take() {
					f(k)
				}
				<-t.slots
			})
		default:
			f(i)
		}
	}
	all.Wait()
}
