package past

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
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
	alone = make([]Usage, len(chosen))
	done, isChosen := map[ident.PublicKey]bool{}, map[ident.CID]bool{}
	for _, first := range chosen {
		lane := first.Link.Entry.Lane
		if done[lane] {
			continue
		}
		done[lane] = true
		c := newCensus(true)
		take := func(s catalog.Snapshot, owner int32) {
			if s.Link.Entry.Lane == lane && !isChosen[s.Link.CID] {
				r.with(s, func(t *trees) { c.take(ctx, t, rootOf(s), owner) })
				isChosen[s.Link.CID] = owner != shared
			}
		}
		for i, s := range chosen {
			take(s, int32(i))
		}
		for _, s := range vault {
			take(s, shared)
		}
		c.sum(&all, alone)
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
	c := contents{seen: map[[32]byte]bool{}, chunks: map[chunkAt]bool{}}
	for _, s := range snaps {
		r.with(s, func(t *trees) { c.node(ctx, t, "", rootOf(s), depth{}) })
	}
	return c.Contents
}

type contents struct {
	Contents
	seen   map[[32]byte]bool
	chunks map[chunkAt]bool // without a path: anywhere
}

type chunkAt struct {
	path string
	id   seal.ChunkID
}

func (c *contents) node(ctx context.Context, t *trees, path string, n *snapshot.Node, d depth) {
	id := contentID(n)
	if c.seen[id] {
		return
	}
	c.seen[id] = true
	if n.Type == snapshot.File {
		c.Files, c.Bytes = c.Files+1, plus(c.Bytes, n.Size)
		if err := snapshot.Rows(ctx, t, n, func(rows []byte) error { return c.rows(t, path, rows) }); err != nil {
			t.fail(ctx, path, err)
		}
		return
	}
	in := t.cursor(n, d)
	pairs(ctx, in, t.cursor(nil, d), path, func(path string, n, _ *snapshot.Node) { c.node(ctx, t, path, n, in.below(path)) })
}

func (c *contents) rows(t *trees, path string, rows []byte) error {
	if len(c.chunks) > maxChunks {
		return errManyChunks
	}
	t.entries.Add(int64(len(rows) / snapshot.RowSize)) // a chunk list can be named many times
	for i := range len(rows) / snapshot.RowSize {
		row := snapshot.RowAt(rows, i)
		here, anywhere := chunkAt{path, row.ID}, chunkAt{"", row.ID}
		if !c.chunks[here] {
			c.BytesByPath += row.Length
		}
		if !c.chunks[anywhere] {
			c.Chunks++
		}
		c.chunks[here], c.chunks[anywhere] = true, true
	}
	return nil
}
