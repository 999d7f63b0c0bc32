package tablestore

import (
	"context"
	"io"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/seal"
)

// This file holds the rule of when a part of a chunk is served without the check of the chunk's ID.
//
// SPEC: A part of a chunk is served only from pieces that open under a key which is proved for that chunk.

const pieceSize = 64 << 10 // of age's plaintext

// hasParts reports whether a part of a chunk can be read alone, and saves enough.
func hasParts(c table.Chunk) bool {
	uncompressed := c.Coding == seal.Plain && c.Stored == c.Size
	return possible(c) && uncompressed && c.Size > maxCached
}

// part is a range of a chunk's plaintext.
type part struct {
	chunk    table.Chunk
	from, to uint32
}

// widened returns all that the chunk has in the part's pieces.
func (p part) widened() part {
	start := int64(p.chunk.Offset)
	from := (start+int64(p.from))/pieceSize*pieceSize - start
	to := (start+int64(p.to)+pieceSize-1)/pieceSize*pieceSize - start
	return part{p.chunk, uint32(max(from, 0)), uint32(min(to, int64(p.chunk.Size)))}
}

// place returns where the part is stored.
func (p part) place() table.Place {
	place := p.chunk.Place
	place.Offset, place.Stored = place.Offset+p.from, p.to-p.from
	return place
}

// open returns the plaintext, or nil if src has other bytes than were sealed under the key.
func (p part) open(src io.ReaderAt, key seal.PayloadKey) []byte {
	at := p.place()
	s, err := seal.OpenPayload(src, int64(at.Sealed), ageHeader(), key)
	if err != nil {
		return nil
	}
	plain, err := s.ReadChunk(nil, seal.Row{Offset: at.Offset, Stored: at.Stored, Plain: at.Stored})
	if err != nil {
		return nil
	}
	return plain
}

// ReadPart implements table.PartReader. Whatever goes wrong with a part, the whole chunk is read in its place.
func (s *Store) ReadPart(ctx context.Context, chunk table.Chunk, from, to uint32) ([]byte, error) {
	mustCheckID := s.cfg.Salvage || table.CachingOf(ctx) != table.Cached
	if !mustCheckID && hasParts(chunk) && !s.cache.has(chunk) {
		p := part{chunk, from, to}.widened()
		if plain := s.readPart(ctx, p); plain != nil {
			return plain[from-p.from : to-p.from], nil
		}
	}
	g := &group{chunks: []table.Chunk{chunk}, keep: true}
	if err := s.fill(ctx, g); err != nil {
		return nil, err
	}
	return g.plains[0][from:to], nil
}

// readPart returns a part from memory, from the disk cache or from the holders, or else nil.
func (c *content) readPart(ctx context.Context, p part) []byte {
	name := keyOf(p.chunk)
	name.from, name.to = p.from, p.to
	defer c.cache.claim(ctx, name)()
	plain := c.cache.get(ctx, name)
	if plain != nil {
		return plain
	}
	key, proved := c.keyFile.get(c.identity(), provedName(p.chunk))
	if proved && c.disk != nil {
		plain = p.open(cachedSection{disk: c.disk, chunk: p.chunk}, key)
	}
	if plain != nil {
		c.cache.diskHits.Add(1)
	} else if plain = c.fetchPart(ctx, p, key, proved); plain == nil {
		return nil
	}
	c.cache.add(name, plain)
	return plain
}

// fetchPart asks for the pieces, and at the same time for the proof of a key that has none yet.
func (c *content) fetchPart(ctx context.Context, p part, key seal.PayloadKey, proved bool) []byte {
	log, err := c.locate(p.chunk.Log)
	if err != nil || !proved && !c.canProve(log, p.chunk) {
		return nil
	}
	await := func() (seal.PayloadKey, bool) { return key, true }
	if !proved {
		await = beside(func() (seal.PayloadKey, bool) { return c.prove(ctx, log, p.chunk) })
	}
	fetched, err := journal.Fetch(ctx, log.code, log.cheapest(p.chunk.Log), []journal.Span{span(p.place())})
	defer fetched.Release()
	if key, proved = await(); err != nil || !proved {
		return nil
	}
	plain := p.open(c.keeping(true, p.chunk, fetched.Section(p.chunk.Record, p.chunk.Sealed)), key)
	if plain == nil {
		fetched.Doubt(ctx)
		return nil
	}
	c.cache.misses.Add(1)
	return plain
}
