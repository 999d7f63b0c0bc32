package tablestore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/seal"
)

// This file holds the rule of where a chunk comes from.
//
// SPEC: Whatever the source, each whole chunk is checked against its ID before it is served.

const (
	groupSize    = 1 << 20 // bytes from which a group ends with its record
	maxGroupSize = 5 << 20 // a full record fits: only a whole one can come from any k holders
)

func headSpan(c table.Place) journal.Span {
	return journal.Span{Record: c.Record, Sealed: c.Sealed, To: headSize()}
}

func span(c table.Place) journal.Span {
	from, to := seal.CipherRange(ageHeader(), int64(c.Offset), int64(c.Stored))
	return journal.Span{Record: c.Record, Sealed: c.Sealed, From: from, To: min(to, int64(c.Sealed))}
}

// firstGroup returns the leading chunks that are fetched together.
func firstGroup(chunks []table.Chunk) []table.Chunk {
	var plain, cipher int64
	var last journal.Span
	for i, c := range chunks {
		if size := max(plain, cipher); c.Log != chunks[0].Log || size >= maxGroupSize || size >= groupSize && c.Record != last.Record {
			return chunks[:i]
		}
		s := span(c.Place)
		if s.Record == last.Record && s.From >= last.From && s.From < last.To {
			cipher += max(0, s.To-last.To)
		} else {
			cipher += s.To - s.From
		}
		plain, last = plain+int64(c.Size)+256, s
	}
	return chunks
}

// recycle gives back the plaintexts that the cache does not share.
func (g *group) recycle() {
	for _, plain := range g.pooled {
		journal.Recycle(plain)
	}
	g.plains, g.pooled = nil, nil
}

// lacking counts the chunks that have no plaintext yet.
func (g *group) lacking() (n uint64) {
	for _, plain := range g.plains {
		if plain == nil {
			n++
		}
	}
	return n
}

// fill gets the plaintexts of a group: from memory, from the disk cache, or from the holders.
func (c *content) fill(ctx context.Context, g *group) error {
	if g.keep {
		defer c.cache.claim(ctx, keysOf(g.chunks)...)()
	}
	g.plains = make([][]byte, len(g.chunks))
	for i, chunk := range g.chunks {
		if !possible(chunk) {
			return fmt.Errorf("read chunk %v: %w", chunk.ID, seal.ErrChunk)
		}
		g.plains[i] = c.cache.get(ctx, keyOf(chunk))
	}
	g.excerpt = c.allowsExcerpt(ctx, g)
	if before := g.lacking(); before > 0 && c.disk != nil && table.CachingOf(ctx) != table.Uncached {
		c.fromDisk(ctx, g)
		c.cache.diskHits.Add(before - g.lacking())
	}
	if g.lacking() == 0 {
		return nil
	}
	c.cache.misses.Add(g.lacking())
	number := g.chunks[0].Log
	switch err := c.fromHolders(ctx, g, number); {
	case err == nil || ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, table.ErrLost):
		return fmt.Errorf("read log %d: %w", number, err)
	default:
		return fmt.Errorf("read log %d: %w: %w", number, table.ErrUnavailable, err)
	}
}

// fromDisk takes what the disk cache has, as an excerpt or in whole pieces. It leaves g.excerpt set only if the cache would
// gain little from whole pieces.
func (c *content) fromDisk(ctx context.Context, g *group) {
	_, keys := c.needs(ctx, g)
	_ = c.decode(ctx, g, keys, c.onDisk) // the holders have the rest
	if g.excerpt {
		g.excerpt = false
		_ = c.decode(ctx, g, keys, c.onDisk)
		g.excerpt = !c.trail.visit(g.chunks[0].Place)
	}
}

// fromHolders tries ever more careful reads: without proofs, with proofs if the log is closed, and last whole records
// from rows that the signed header confirms.
func (c *content) fromHolders(ctx context.Context, g *group, number uint64) error {
	log, err := c.locate(number)
	if err != nil {
		return err
	}
	if log.unproven != nil {
		if _ = c.fetch(ctx, g, log, log.unproven); g.lacking() == 0 { // the read with proofs tells why holders fail
			return nil
		}
	}
	if err := c.fetch(ctx, g, log, log.Source.Rows(number)); err != nil || g.lacking() == 0 {
		return err
	}
	return c.decode(ctx, g, nil, func(ctx context.Context, chunk table.Chunk) (io.ReaderAt, error) {
		r, err := log.Record(ctx, chunk.Log, chunk.Record)
		if err != nil {
			return nil, err
		}
		sealed, err := r.Section()
		return c.keeping(g.keep, chunk, bytes.NewReader(sealed)), err
	})
}

// fetch reads what a group lacks from some rows. Wrong bytes are no error: their chunks are still lacking afterwards.
func (c *content) fetch(ctx context.Context, g *group, log located, rows []journal.Row) error {
	spans, keys := c.needs(ctx, g)
	if g.excerpt && len(spans) == 2 && spans[1].From < min(pieceSize, log.code.RowSize(int64(spans[1].Sealed))) {
		spans[0].To = spans[1].From // the bytes between the head and the chunk cost less than a second request
	}
	fetched, err := journal.Fetch(ctx, log.code, rows, spans)
	defer fetched.Release()
	if err != nil {
		return err
	}
	if c.decode(ctx, g, keys, func(_ context.Context, chunk table.Chunk) (io.ReaderAt, error) {
		return c.keeping(g.keep, chunk, fetched.Section(chunk.Record, chunk.Sealed)), nil
	}) != nil {
		fetched.Doubt(ctx)
	}
	return nil
}

// keeping returns a section whose pieces go into the disk cache when they are read, if they are to be kept.
func (c *content) keeping(keep bool, chunk table.Chunk, src io.ReaderAt) io.ReaderAt {
	if c.disk == nil || !keep {
		return src
	}
	return cachedSection{c.disk, chunk, src}
}

// recordKeys has the keys of one log's records, by offset. Nil is not known.
type recordKeys map[uint32]*seal.PayloadKey

// knownKey returns the key that a chunk's record is thought to have, or nil. A check takes only one from a real head.
func (c *content) knownKey(ctx context.Context, chunk table.Chunk) *seal.PayloadKey {
	key, known := c.keys.Get(keyOf(chunk).recordID)
	if !known && table.CachingOf(ctx) != table.Uncached {
		key, known = c.keyFile.get(c.identity(), recordName(chunk.Place))
	}
	if !known {
		return nil
	}
	return &key
}

// needs returns the spans of the chunks that a group lacks, and their records' keys. Where a key is not known, the spans have its head.
func (c *content) needs(ctx context.Context, g *group) (spans []journal.Span, keys recordKeys) {
	keys = recordKeys{}
	for i, chunk := range g.chunks {
		if g.plains[i] != nil {
			continue
		}
		if _, asked := keys[chunk.Record]; !asked {
			if keys[chunk.Record] = c.knownKey(ctx, chunk); keys[chunk.Record] == nil {
				spans = append(spans, headSpan(chunk.Place))
			}
		}
		s := span(chunk.Place)
		if g.excerpt {
			s = excerptSpan(chunk.Place)
		}
		if len(spans) == 0 || s != spans[len(spans)-1] {
			spans = append(spans, s)
		}
	}
	return spans, keys
}

// sections returns the sealed section of a chunk's record.
type sections func(context.Context, table.Chunk) (io.ReaderAt, error)

// decode opens the chunks that a group lacks. It goes on after a wrong one, and returns the first failure.
func (c *content) decode(ctx context.Context, g *group, keys recordKeys, from sections) (failure error) {
	var s *section
	for i, chunk := range g.chunks {
		if g.plains[i] != nil {
			continue
		}
		if s == nil || s.record != chunk.Record {
			src, err := from(ctx, chunk)
			if err != nil {
				return err
			}
			s = c.open(chunk, src, keys[chunk.Record])
			s.once, s.excerpt, s.passes = len(g.chunks) == 1, g.excerpt, table.CachingOf(ctx) != table.Cached
		}
		plain, err := c.readChunk(s, chunk)
		if err != nil {
			failure = cmp.Or(failure, err)
			continue
		}
		g.plains[i] = plain
		if g.keep || s.isCached(chunk) {
			c.cache.add(keyOf(chunk), plain)
		} else {
			g.pooled = append(g.pooled, plain)
		}
		if !s.kept {
			s.kept = true
			c.keys.Add(keyOf(chunk).recordID, s.key)
			c.keyFile.put(c.identity(), recordName(chunk.Place), s.key)
		}
	}
	return failure
}

// section is an opened record, or the reason why it could not be opened.
type section struct {
	*seal.Section
	src     io.ReaderAt
	key     seal.PayloadKey
	record  uint32
	kept    bool
	once    bool // only one chunk is read
	excerpt bool // as in its group
	passes  bool // the read is a stream or a check
	err     error
}

// isCached reports whether the cache keeps a chunk also in a long read.
func (s *section) isCached(c table.Chunk) bool { return c.Size <= maxCached && !s.passes }

func (c *content) open(chunk table.Chunk, src io.ReaderAt, known *seal.PayloadKey) *section {
	s := &section{src: src, record: chunk.Record, kept: known != nil}
	if s.kept {
		s.key = *known
	} else if s.key, s.err = unwrap(src, c.terms().Identities); s.err != nil {
		return s
	}
	s.Section, s.err = seal.OpenPayload(src, int64(chunk.Sealed), ageHeader(), s.key)
	return s
}

// unwrap returns the key in a section's head.
func unwrap(src io.ReaderAt, ids []seal.Identity) (seal.PayloadKey, error) {
	head := make([]byte, headSize())
	if _, err := src.ReadAt(head, 0); err != nil {
		return seal.PayloadKey{}, err
	}
	key, err := seal.UnwrapHead(head, ids)
	if err != nil {
		return seal.PayloadKey{}, err
	}
	return key.PayloadKey([16]byte(head[ageHeader():])), nil
}

func directoryRow(c table.Chunk) seal.Row {
	return seal.Row{ID: c.ID, Offset: c.Offset, Stored: c.Stored, Plain: c.Size, Kind: seal.KindData, Coding: c.Coding}
}

// read opens a chunk. The pieces of a lone small one go into recycled memory, since no neighbour will need them.
func (s *section) read(dst []byte, c table.Chunk) ([]byte, error) {
	end := c.Offset + c.Stored
	if !s.once || c.Stored > maxCached || int64(end) > s.Size() {
		return s.ReadChunk(dst, directoryRow(c))
	}
	from := c.Offset / pieceSize * pieceSize
	size := min((end+pieceSize-1)/pieceSize*pieceSize, uint32(s.Size())) - from
	buffer := journal.Buffer(int(size))
	defer journal.Recycle(buffer)
	pieces, err := s.ReadChunk(buffer, seal.Row{ID: c.ID, Offset: from, Stored: size, Plain: size})
	if err != nil {
		return nil, err
	}
	return seal.Expand(dst, pieces[c.Offset-from:end-from], c.Coding, int(c.Size))
}

func (c *content) readChunk(s *section, chunk table.Chunk) ([]byte, error) {
	if s.err != nil {
		return nil, s.err
	}
	if s.excerpt {
		return c.terms().Keys.ReadExcerpt(s.src, int64(chunk.Sealed), ageHeader(), s.key, directoryRow(chunk))
	}
	var buffer []byte
	if !s.isCached(chunk) {
		buffer = journal.Buffer(int(chunk.Size))
	}
	plain, err := s.read(buffer, chunk)
	if err == nil {
		err = c.terms().Keys.Check(seal.KindData, chunk.ID, plain)
	}
	if err != nil {
		journal.Recycle(buffer)
		return nil, err
	}
	return plain, nil
}
