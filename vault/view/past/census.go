package past

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	"holdfast/internal/sweep"
	"holdfast/seal"
	"holdfast/snapshot"
)

// Usage counts distinct chunks.
type Usage struct {
	DataChunks, TreeChunks int64
	Plain                  int64 // bytes before compression
	Stored                 int64 // after it
	Coded                  int64 // with redundancy
}

// census finds out which chunks belong to one owner alone. A tree object is read at most twice: for its
// first owner, and to mark what is below it as shared. Data chunks that do not fit into memory
// take further passes.
type census struct {
	sized bool // look up stored sizes

	mu            sync.Mutex
	data, objects *sweep.Map[chunkName, chunkUse] // every pass needs all tree objects
	err           error                           // the first of the current snapshot
}

// chunkName is half of an ID, which is enough for a count.
type chunkName [16]byte

func (n chunkName) place() uint64 { return binary.BigEndian.Uint64(n[:]) }

type chunkUse struct {
	owner                int32
	counted              bool // the first owner was not shared
	plain, stored, coded uint32
}

const (
	shared    = -1      // as an owner: what it has is not counted, but is no other owner's alone
	maxChunks = 1 << 25 // in memory
)

var errManyChunks = errors.New("too many chunks to count; --mode restore-size has no such limit")

// count sums up the chunks that takeAll enters, with at most limit data chunks in memory. It calls takeAll
// once for each pass.
func (c *census) count(limit int, all *Usage, alone []Usage, takeAll func()) {
	c.data = sweep.New[chunkName, chunkUse](limit, chunkName.place)
	for pass := range c.data.Passes() {
		c.objects = sweep.New[chunkName, chunkUse](maxChunks, func(chunkName) uint64 { return 0 })
		takeAll()
		if c.sum(seal.KindData, all, alone); pass == 0 {
			c.sum(seal.KindTree, all, alone)
		}
	}
}

func (c *census) chunks(kind seal.Kind) *sweep.Map[chunkName, chunkUse] {
	if kind == seal.KindTree {
		return c.objects
	}
	return c.data
}

// take enters what is at and below a node. Shared owners must come last.
func (c *census) take(ctx context.Context, t *trees, n *snapshot.Node, owner int32) {
	c.err = nil
	if (visit{c, t, owner}).node(ctx, n, depth{}); c.err != nil {
		t.fail(ctx, "", c.err)
	}
}

func (c *census) sum(kind seal.Kind, all *Usage, alone []Usage) {
	for _, use := range c.chunks(kind).All() {
		if use.counted {
			all.count(kind, use)
		}
		if use.owner != shared {
			alone[use.owner].count(kind, use)
		}
	}
}

func (u *Usage) count(kind seal.Kind, use chunkUse) {
	if kind == seal.KindTree {
		u.TreeChunks++
	} else {
		u.DataChunks++
	}
	u.Plain, u.Stored, u.Coded = u.Plain+int64(use.plain), u.Stored+int64(use.stored), u.Coded+int64(use.coded)
}

func (c *census) failed(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = cmp.Or(c.err, err)
}

// visit is the census of one snapshot.
type visit struct {
	*census
	trees *trees
	owner int32
}

// claim reports whether a chunk's owner has changed, and whether the chunk still has to be measured.
func (v visit) claim(kind seal.Kind, id seal.ChunkID) (changed, fresh bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	name, chunks := chunkName(id[:]), v.chunks(kind)
	use, known := chunks.Get(name)
	switch {
	case !chunks.Covers(name), known && (use.owner == v.owner || use.owner == shared), !known && v.owner == shared && kind == seal.KindData:
		return false, false
	case known:
		use.owner = shared
	default:
		use = chunkUse{owner: v.owner, counted: v.owner != shared}
	}
	if chunks.Put(name, use) != nil {
		v.err = errManyChunks
		return false, false
	}
	return true, !known && use.counted
}

func (v visit) measure(kind seal.Kind, id seal.ChunkID, plain int64) {
	var stored, coded int64
	var err error
	if v.sized {
		stored, coded, err = v.trees.SizeOf(v.trees.snap.Link.Entry.Lane, kind, id)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	use := chunkUse{v.owner, true, uint32(plain), uint32(stored), uint32(coded)}
	v.err = cmp.Or(v.err, err, v.chunks(kind).Put(chunkName(id[:]), use))
}

func (v visit) node(ctx context.Context, n *snapshot.Node, d depth) {
	if n.Type == snapshot.Dir {
		v.directory(ctx, n.Tree, d)
	}
	v.rows(n.Content)
	for _, id := range n.Lists() {
		v.failed(v.chunkList(ctx, id))
	}
}

func (v visit) rows(rows []byte) {
	for i := range len(rows) / snapshot.RowSize {
		row := snapshot.RowAt(rows, i)
		if _, fresh := v.claim(seal.KindData, row.ID); fresh {
			v.measure(seal.KindData, row.ID, row.Length)
		}
	}
}

func (v visit) directory(ctx context.Context, id seal.ChunkID, d depth) {
	changed, fresh := v.claim(seal.KindTree, id)
	if !changed {
		return
	}
	o, size, err := v.trees.directory(ctx, id, d)
	if err != nil {
		v.failed(err)
		return
	}
	if fresh {
		v.measure(seal.KindTree, id, int64(size))
	}
	v.trees.each(len(o.Parts), func(i int) { v.directory(ctx, o.Parts[i], d.below(o.Kind, size)) })
	var further []*snapshot.Node // only those with tree objects of their own are worth a goroutine
	for i := range o.Nodes {
		if n := &o.Nodes[i]; n.Type == snapshot.Dir || len(n.List) > 0 {
			further = append(further, n)
		} else {
			v.rows(n.Content)
		}
	}
	v.trees.each(len(further), func(i int) { v.node(ctx, further[i], d.below(o.Kind, size)) })
}

func (v visit) chunkList(ctx context.Context, id seal.ChunkID) error {
	changed, fresh := v.claim(seal.KindTree, id)
	if !changed {
		return nil
	}
	p, err := v.trees.Tree(ctx, id)
	if err != nil {
		return err
	}
	o, err := snapshot.ParseTree(p)
	if o.Kind != snapshot.ChunkList {
		return cmp.Or(err, fmt.Errorf("%w: not a chunk list", snapshot.ErrTree))
	}
	if fresh {
		v.measure(seal.KindTree, id, int64(len(p)))
	}
	v.rows(o.Chunks)
	return nil
}
