package tablestore

import (
	"context"
	"slices"
	"sync"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/seal"
)

// This file holds the rule of when a chunk is fetched without the rest of its pieces.
//
// SPEC: A gateway reads a single uncompressed chunk of 16 bytes to 32 KiB as an **excerpt**: it fetches only the blocks of 4 KiB that the chunk lies in.

const (
	minExcerpt   = 16 // a shorter chunk could be right by chance under a wrong key, which would then be kept
	excerptBlock = 4 << 10
	maxExcerpt   = pieceSize / 2
	trailLength  = 8
)

// allowsExcerpt is false for checks, which must notice damage anywhere in a piece.
func (c *content) allowsExcerpt(ctx context.Context, g *group) bool {
	servesClients := c.keyFile != nil && table.CachingOf(ctx) == table.Cached
	if !servesClients || len(g.chunks) != 1 {
		return false
	}
	chunk := g.chunks[0]
	return chunk.Coding == seal.Plain && chunk.Stored >= minExcerpt && chunk.Stored <= maxExcerpt
}

// excerptSpan is rounded to blocks, so that a holder does not learn the chunk's exact size.
func excerptSpan(p table.Place) journal.Span {
	s := span(p)
	from, to := seal.ExcerptRange(ageHeader(), int64(p.Offset), int64(p.Stored))
	s.From = max(s.From, from/excerptBlock*excerptBlock)
	s.To = min(s.To, (to+excerptBlock-1)/excerptBlock*excerptBlock)
	return s
}

// trail has the places of the last reads that allowed an excerpt. It is safe for concurrent use.
type trail struct {
	mu     sync.Mutex
	places [trailLength]table.Place
	next   int
}

// visit notes a read, and reports whether a recent one was in the same record or close to it. The rest of its pieces is
// then likely to be wanted too.
func (t *trail) visit(p table.Place) (near bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	near = slices.ContainsFunc(t.places[:], func(q table.Place) bool {
		return p.Log == q.Log && max(p.Record, q.Record)-min(p.Record, q.Record) <= max(p.Sealed, q.Sealed)
	})
	t.places[t.next], t.next = p, (t.next+1)%trailLength
	return near
}
