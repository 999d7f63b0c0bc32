package carry

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"unique"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/index"
)

// This file holds the rule that a replacement keeps each of its chunks. It trusts nothing that the writer remembers:
// it reads the stored tree, and asks the index.

// witness is a segment in which this device has stored a chunk.
type witness = unique.Handle[ident.CID]

// witnesses are segments that together have all chunks below a part.
type witnesses map[witness]bool

func (w *witnesses) add(segment witness) {
	if *w == nil {
		*w = witnesses{}
	}
	(*w)[segment] = true
}

func (w *witnesses) join(more witnesses) {
	if *w == nil {
		*w = make(witnesses, len(more))
	}
	maps.Copy(*w, more)
}

func (w witnesses) bulk() int { return 192 + 32*len(w) }

// keptCheck remembers the witnesses of the trees that it has judged. They serve any snapshot that keeps them all.
type keptCheck struct {
	parts  snapshot.Once[witnesses]
	lists  snapshot.Memo[string, witnesses] // by Node.List
	chunks snapshot.Memo[chunkName, witness]
}

type chunkName struct {
	kind seal.Kind
	id   seal.ChunkID
}

// keptRun is the check of one snapshot.
type keptRun struct {
	*keptCheck
	places func(seal.Kind, seal.ChunkID) ([]index.Place, error)
	lane   ident.PublicKey
	kept   witnesses // its reference set
}

func (r keptRun) run(ctx context.Context, root snapshot.Folder, most int64) error {
	r.lists.Room, r.chunks.Room = snapshot.UsualRoom()/4, snapshot.UsualRoom()
	_, err := snapshot.Fold[witnesses]{
		Once:   &r.parts,
		Object: func(sum *witnesses, id seal.ChunkID) error { return r.chunk(sum, chunkName{seal.KindTree, id}) },
		Node:   func(sum *witnesses, _ string, n *snapshot.Node) error { return r.node(ctx, root.Source, sum, n) },
		Join:   (*witnesses).join, Stands: r.keepsAll, Bulk: witnesses.bulk, ReadsAhead: true,
	}.Run(ctx, root, most)
	return err
}

func (r keptRun) keepsAll(segments witnesses) bool {
	for segment := range segments {
		if !r.kept[segment] {
			return false
		}
	}
	return true
}

func (r keptRun) node(ctx context.Context, src snapshot.Source, sum *witnesses, n *snapshot.Node) error {
	if len(n.List) == 0 {
		return r.file(ctx, src, sum, n)
	}
	known, ok := r.lists.Get(string(n.List))
	if !ok || !r.keepsAll(known) {
		known = nil
		if err := r.file(ctx, src, &known, n); err != nil {
			return err
		}
		r.lists.Put(string(n.List), known, len(n.List)+known.bulk(), 1)
	}
	sum.join(known)
	return nil
}

func (r keptRun) file(ctx context.Context, src snapshot.Source, sum *witnesses, n *snapshot.Node) error {
	return eachObject(ctx, src, n, func(kind seal.Kind, id seal.ChunkID) error { return r.chunk(sum, chunkName{kind, id}) })
}

func (r keptRun) chunk(sum *witnesses, name chunkName) error {
	if segment, ok := r.chunks.Get(name); ok && r.kept[segment] {
		sum.add(segment)
		return nil
	}
	places, err := r.places(name.kind, name.id)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(places, func(p index.Place) bool { return p.Lane == r.lane && r.kept[unique.Make(p.Segment)] })
	if i < 0 {
		return fmt.Errorf("%w: it does not keep chunk %v", ErrIncomplete, name.id)
	}
	segment := unique.Make(places[i].Segment)
	r.chunks.Put(name, segment, 0, 1)
	sum.add(segment)
	return nil
}
