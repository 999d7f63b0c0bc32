package past

import (
	"cmp"
	"context"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
	"holdfast/internal/sweep"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Sizer measures folders, each distinct one once.
type Sizer struct {
	reader Reader
	search *search // matches hard links
}

// Sizer returns a Sizer that has measured nothing yet.
func (r Reader) Sizer() Sizer { return Sizer{r, newSearch(nil, (*snapshot.Node).Linked)} }

// RestoreSize returns what restores would write, together and for each snapshot. The bytes of a file
// with hard links count once in a snapshot.
func (z Sizer) RestoreSize(ctx context.Context, snaps []catalog.Snapshot) (all Totals, each []Totals) {
	type file struct {
		link    [2]int64
		content [32]byte
	}
	each = make([]Totals, len(snaps))
	for i, s := range snaps {
		seen, repeated := map[file]bool{}, int64(0)
		z.reader.with(s, func(t *trees) {
			each[i] = z.search.run(ctx, t, func(m Match) {
				f := file{m.Node.Link, m.content}
				if seen[f] {
					repeated = plus(repeated, m.Node.Size)
				}
				seen[f] = true
			})
		})
		each[i].Bytes -= repeated
		all.add(each[i])
	}
	return all, each
}

// StoredSize returns what the chosen snapshots store together, and for each what no other snapshot
// uses, neither a chosen one nor one of vault. Devices do not share chunks, so each lane counts apart.
func (r Reader) StoredSize(ctx context.Context, chosen, vault []catalog.Snapshot) (all Usage, alone []Usage) {
	return r.storedSize(ctx, chosen, vault, maxChunks)
}

func (r Reader) storedSize(ctx context.Context, chosen, vault []catalog.Snapshot, limit int) (all Usage, alone []Usage) {
	alone = make([]Usage, len(chosen))
	done := map[ident.PublicKey]bool{}
	for _, first := range chosen {
		lane := first.Link.Entry.Lane
		if done[lane] {
			continue
		}
		done[lane] = true
		c, isChosen := census{sized: true}, map[ident.CID]bool{}
		take := func(s catalog.Snapshot, owner int32) {
			if s.Link.Entry.Lane == lane && !isChosen[s.Link.CID] {
				r.with(s, func(t *trees) { c.take(ctx, t, rootOf(s), owner) })
				isChosen[s.Link.CID] = owner != shared
			}
		}
		c.count(limit, &all, alone, func() {
			clear(isChosen)
			for i, s := range chosen {
				take(s, int32(i))
			}
			for _, s := range vault {
				take(s, shared)
			}
		})
	}
	return all, alone
}

func rootOf(s catalog.Snapshot) *snapshot.Node {
	return &snapshot.Node{Type: snapshot.Dir, Tree: s.Info.Root}
}

// Contents counts files of distinct content.
type Contents struct {
	Files, Bytes int64
	Chunks       int64 // distinct ones
	BytesByPath  int64 // of the chunks, each counted once for each path among those files
}

// Contents counts each content once, at the first path where it occurs.
func (r Reader) Contents(ctx context.Context, snaps []catalog.Snapshot) Contents {
	return r.contents(ctx, snaps, maxChunks)
}

func (r Reader) contents(ctx context.Context, snaps []catalog.Snapshot, limit int) Contents {
	c := contents{chunks: sweep.New[chunkAt, int64](limit, chunkAt.place)}
	for range c.chunks.Passes() {
		c.Files, c.Bytes, c.seen = 0, 0, map[[32]byte]bool{}
		c.parts = &snapshot.Memo[seal.ChunkID, struct{}]{Room: snapshot.UsualRoom()}
		for _, s := range snaps {
			r.with(s, func(t *trees) { c.node(ctx, t, "", rootOf(s), depth{}) })
		}
		for at, length := range c.chunks.All() {
			if at.path == (chunkName{}) {
				c.Chunks++
			} else {
				c.BytesByPath += length
			}
		}
	}
	return c.Contents
}

type contents struct {
	Contents
	seen   map[[32]byte]bool                      // files
	parts  *snapshot.Memo[seal.ChunkID, struct{}] // that were counted
	chunks *sweep.Map[chunkAt, int64]             // their lengths
}

// chunkAt is a chunk at the hash of a path, or anywhere if that is zero.
type chunkAt struct{ path, id chunkName }

func (at chunkAt) place() uint64 { return at.path.place() ^ at.id.place() }

func (c *contents) node(ctx context.Context, t *trees, path string, n *snapshot.Node, d depth) {
	if n.Type == snapshot.Dir {
		c.folder(ctx, t, path, t.cursor(n, d))
		return
	}
	id := contentID(n)
	if n.Type != snapshot.File || c.seen[id] {
		return
	}
	c.seen[id] = true
	c.Files, c.Bytes = c.Files+1, plus(c.Bytes, n.Size)
	if err := snapshot.Rows(ctx, t, n, func(rows []byte) error { return c.rows(t, path, rows) }); err != nil {
		t.fail(ctx, path, err)
	}
}

// folder skips the tree objects that were counted, or have failed.
func (c *contents) folder(ctx context.Context, t *trees, path string, in *cursor) {
	for in.between() && ctx.Err() == nil {
		id, before := in.ids[0], t.entries.Load()
		if _, isKnown := c.parts.Get(id); isKnown {
			in.ids = in.ids[1:]
			continue
		}
		err := in.load(ctx)
		for len(in.nodes) > 0 {
			n := in.pop()
			inner := path + "/" + string(n.Name)
			c.node(ctx, t, inner, n, in.below(inner))
		}
		c.parts.Put(id, struct{}{}, 0, t.entries.Load()-before)
		if err != nil {
			t.fail(ctx, path, err)
			return
		}
	}
}

func (c *contents) rows(t *trees, path string, rows []byte) error {
	hash := blake3.Sum256([]byte(path))
	t.entries.Add(int64(len(rows) / snapshot.RowSize)) // a chunk list can be named many times
	for i := range len(rows) / snapshot.RowSize {
		row := snapshot.RowAt(rows, i)
		id := chunkName(row.ID[:])
		if cmp.Or(c.chunks.Put(chunkAt{chunkName(hash[:]), id}, row.Length), c.chunks.Put(chunkAt{id: id}, row.Length)) != nil {
			return errManyChunks
		}
	}
	return nil
}
