package dag

import (
	"context"
	"fmt"
	"strings"

	"github.com/ipfs/go-cid"
	"github.com/ipfs/go-unixfsnode/data"
	"github.com/ipld/go-ipld-prime/datamodel"
	cidlink "github.com/ipld/go-ipld-prime/linking/cid"
)

const maxNames = 256 // in a path

// ParsePath reads CID, CID/a/b, /ipfs/CID/a/b or ipfs://CID/a/b. The names . and .. have no special meaning.
func ParsePath(text string) (root cid.Cid, path []string, err error) {
	first, rest, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(text, "ipfs://"), "/ipfs/"), "/")
	if path = strings.FieldsFunc(rest, func(r rune) bool { return r == '/' }); len(path) > maxNames {
		return cid.Undef, nil, fmt.Errorf("%w: the path has more than %d names", ErrLimit, maxNames)
	}
	root, err = Parse(first)
	return root, path, err
}

// Target is the end of a path.
type Target struct {
	Block Block
	Roots []cid.Cid      // the block in which the root and each name end
	via   []cid.Cid      // the blocks that prove the path, with Block as the last
	inner datamodel.Node // if the path ends inside Block
}

// Resolve follows a path through UnixFS directories, and through the maps and lists of dag-cbor and dag-json.
func Resolve(ctx context.Context, s Source, root cid.Cid, path []string) (Target, error) {
	var t Target
	load := func(c cid.Cid) (Block, error) {
		if err := accept(c); err != nil {
			return Block{}, err
		}
		t.via = append(t.via, c)
		return Load(ctx, s, c)
	}
	var err error
	if t.Block, err = load(root); err != nil {
		return t, err
	}
	t.Roots = []cid.Cid{root}
	for _, name := range path {
		next, err := t.enter(name, load)
		if err == nil && next.Defined() {
			t.inner = nil
			t.Block, err = load(next)
		}
		if err != nil {
			return t, fmt.Errorf("look up %.80q: %w", name, err)
		}
		t.Roots = append(t.Roots, t.Block.CID)
	}
	return t, nil
}

// enter returns the link that a name stands for, or moves on inside the block and returns cid.Undef.
func (t *Target) enter(name string, load func(cid.Cid) (Block, error)) (c cid.Cid, err error) {
	if t.Block.CID.Type() == cid.DagProtobuf {
		n, err := t.Block.unixFS()
		if err != nil {
			return c, err
		}
		return n.entry(name, load)
	}
	if t.inner == nil {
		if t.inner, err = t.Block.decode(); err != nil {
			return c, err
		}
	}
	segment := datamodel.PathSegmentOfString(name)
	if i, err := segment.Index(); err == nil && i < 0 && t.inner.Kind() == datamodel.Kind_List {
		return c, ErrNoPath
	}
	if t.inner, err = t.inner.LookupBySegment(segment); err != nil {
		return c, ErrNoPath
	}
	if link, err := t.inner.AsLink(); err == nil {
		c = link.(cidlink.Link).Cid
	}
	return c, nil
}

// Scope says which blocks at the end of a path are wanted.
type Scope string

// The scopes of the trustless gateway's specification.
const (
	ScopeBlock  Scope = "block"
	ScopeEntity Scope = "entity" // a range of a file, the shards of a directory, or else one block
	ScopeAll    Scope = "all"
)

// Select visits the blocks that prove a target's path, and then those of the scope. Bytes counts for ScopeEntity.
func (w Walker) Select(ctx context.Context, t Target, scope Scope, bytes Range, visit func(Block) error) error {
	if w.Seen != nil && scope == ScopeEntity {
		visit = once(visit)
	}
	proof := w
	proof.Seen = Set{}
	err := proof.run(ctx, stepsTo(t.via), func(_ step, b Block) ([]step, error) { return nil, visit(b) })
	if err != nil || scope == ScopeBlock {
		return err
	}
	if scope == ScopeEntity {
		return w.entity(ctx, t.Block, bytes, visit)
	}
	var links []cid.Cid
	if t.inner != nil {
		links, err = linksOf(t.inner)
	} else {
		links, err = t.Block.Links()
	}
	if err != nil {
		return err
	}
	return w.Walk(ctx, visit, links...)
}

// once drops the further visits of a block of which several ranges are wanted.
func once(visit func(Block) error) func(Block) error {
	seen := Set{}
	return func(b Block) error {
		if !seen.Add(b.CID.KeyString()) {
			return nil
		}
		return visit(b)
	}
}

// entity visits the blocks below top that belong to the same file or directory.
func (w Walker) entity(ctx context.Context, top Block, bytes Range, visit func(Block) error) error {
	n, err := top.unixFS()
	if err != nil {
		return err
	}
	var first []step
	if n.isFile() {
		first = n.parts(bytes.within(n.size))
	} else if n.kind == data.Data_HAMTShard {
		first = n.shards()
	}
	return w.run(ctx, first, func(s step, b Block) ([]step, error) {
		n, err := b.unixFS()
		switch {
		case err != nil:
			return nil, err
		case s.part != nil && n.isFile():
			return n.parts(s.part.Range), visit(b)
		case s.part == nil && n.kind == data.Data_HAMTShard:
			return n.shards(), visit(b)
		}
		return nil, fmt.Errorf("%w: block %s is of another kind than its parent", ErrInvalid, b.CID)
	})
}
