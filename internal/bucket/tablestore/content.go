package tablestore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"

	"holdfast/erasure"
	"holdfast/internal/bucket/journal"
	"holdfast/internal/bucket/table"
	"holdfast/seal"
)

const (
	groupSize      = 2 << 20 // bytes that are fetched or decoded together
	groupsAhead    = 3       // of one Read
	allGroupsAhead = 12      // of all Reads together
	keptKeys       = 4096
)

// located is a log with its rows.
type located struct {
	journal.Chain
	code erasure.Code
}

// content reads chunks. It is safe for concurrent use.
type content struct {
	terms  func() *Terms
	locate func(log uint64) (located, error)
	cache  *chunkCache
	keys   *lru.Cache[recordID, sectionKey]
	ahead  chan struct{}
}

type recordID struct {
	log    uint64
	offset uint32
}

// sectionKey opens a record's section. It is kept only once it has given a good chunk.
type sectionKey struct {
	head []byte
	key  seal.FileKey
}

// headSize is the length of a record's age header with the nonce, and ageHeader that without it.
func headSize() int64 { return seal.SealedSize(0, 1) - 16 }
func ageHeader() int  { return int(headSize()) - 16 }

func newContent(terms func() *Terms, locate func(uint64) (located, error)) *content {
	keys, _ := lru.New[recordID, sectionKey](keptKeys) // only a size below 1 is refused
	return &content{terms: terms, locate: locate, cache: newChunkCache(), keys: keys, ahead: make(chan struct{}, allGroupsAhead)}
}

// group is neighbouring chunks of one log.
type group struct {
	first  int
	chunks []table.Chunk
	plains [][]byte
	err    error
	done   chan struct{} // nil unless it is read ahead
}

// Read implements table.Reader.
func (c *content) Read(ctx context.Context, chunks []table.Chunk, f func(int, []byte) error) error {
	for i, chunk := range chunks {
		plain := c.cache.get(chunk.ID)
		if plain == nil {
			return c.stream(ctx, chunks, i, f)
		}
		if err := f(i, plain); err != nil {
			return err
		}
	}
	return nil
}

// stream reads from the chunk next on. It reads ahead only while there is room, so a slow client holds up no other.
func (c *content) stream(ctx context.Context, chunks []table.Chunk, next int, f func(int, []byte) error) error {
	ctx, cancel := context.WithCancel(ctx)
	var queue []*group
	var running sync.WaitGroup
	defer func() {
		cancel()
		running.Wait()
		for _, g := range queue {
			c.release(g)
		}
	}()
	plan := func() *group {
		g := &group{first: next, chunks: firstGroup(chunks[next:])}
		next, queue = next+len(g.chunks), append(queue, g)
		return g
	}
	for len(queue) > 0 || next < len(chunks) {
		if len(queue) == 0 {
			plan()
		}
		for len(queue) <= groupsAhead && next < len(chunks) && c.reserve() {
			g := plan()
			g.done = make(chan struct{})
			running.Go(func() {
				defer close(g.done)
				g.err = c.fill(ctx, g)
			})
		}
		g := queue[0]
		if g.done == nil {
			g.err = c.fill(ctx, g)
		} else {
			<-g.done
		}
		for i := 0; i < len(g.plains) && g.err == nil; i++ {
			g.err = f(g.first+i, g.plains[i])
		}
		if g.err != nil {
			return g.err
		}
		c.release(g)
		queue = slices.Delete(queue, 0, 1)
	}
	return nil
}

func (c *content) reserve() bool {
	select {
	case c.ahead <- struct{}{}:
		return true
	default:
		return false
	}
}

func (c *content) release(g *group) {
	for _, plain := range g.plains {
		if len(plain) > maxCached {
			journal.Recycle(plain)
		}
	}
	if g.done != nil {
		<-c.ahead
	}
}

func span(c table.Chunk) journal.Span {
	from, to := seal.CipherRange(ageHeader(), int64(c.Offset), int64(c.Stored))
	return journal.Span{Record: c.Record, Sealed: c.Sealed, From: from, To: min(to, int64(c.Sealed))}
}

// firstGroup returns the leading chunks that are fetched together.
func firstGroup(chunks []table.Chunk) []table.Chunk {
	var plain, cipher int64
	var last journal.Span
	for i, c := range chunks {
		if c.Log != chunks[0].Log || plain >= groupSize || cipher >= groupSize {
			return chunks[:i]
		}
		s := span(c)
		if s.Record == last.Record && s.From >= last.From && s.From < last.To {
			cipher += max(0, s.To-last.To)
		} else {
			cipher += s.To - s.From
		}
		plain, last = plain+int64(c.Size)+256, s
	}
	return chunks
}

// fill gets the plaintexts of a group.
func (c *content) fill(ctx context.Context, g *group) error {
	g.plains = make([][]byte, len(g.chunks))
	var spans []journal.Span
	keys := map[uint32]sectionKey{}
	for i, chunk := range g.chunks {
		if !possible(chunk) {
			return fmt.Errorf("read chunk %v: %w", chunk.ID, seal.ErrChunk)
		}
		if g.plains[i] = c.cache.get(chunk.ID); g.plains[i] != nil {
			continue
		}
		c.cache.misses.Add(1)
		if _, asked := keys[chunk.Record]; !asked {
			key, known := c.keys.Get(recordID{chunk.Log, chunk.Record})
			if keys[chunk.Record] = key; !known {
				spans = append(spans, journal.Span{Record: chunk.Record, Sealed: chunk.Sealed, To: headSize()})
			}
		}
		if s := span(chunk); len(spans) == 0 || s != spans[len(spans)-1] {
			spans = append(spans, s)
		}
	}
	if spans == nil {
		return nil
	}
	number := g.chunks[0].Log
	log, err := c.locate(number)
	var fetched *journal.Fetched
	if err == nil {
		fetched, err = journal.Fetch(ctx, log.code, log.Source.Rows(number), spans)
	}
	if err == nil {
		err = c.decode(ctx, g, log, fetched, keys)
		fetched.Release()
	}
	switch {
	case err == nil || ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, table.ErrLost):
		return fmt.Errorf("read log %d: %w", number, err)
	}
	return fmt.Errorf("read log %d: %w: %w", number, table.ErrUnavailable, err)
}

// decode opens the chunks. If what was fetched gives a wrong one, a holder has lied, and its whole record is
// read again from rows that the signed header confirms.
func (c *content) decode(ctx context.Context, g *group, log located, fetched *journal.Fetched, keys map[uint32]sectionKey) (err error) {
	var s *section
	for i, chunk := range g.chunks {
		if g.plains[i] != nil {
			continue
		}
		if s == nil || s.record != chunk.Record {
			s = c.open(chunk.Record, fetched.Section(chunk.Record, chunk.Sealed), chunk.Sealed, keys[chunk.Record])
		}
		if g.plains[i], err = c.readChunk(s, chunk); err != nil {
			if s, err = c.reread(ctx, log, chunk); err != nil {
				return err
			}
			if g.plains[i], err = c.readChunk(s, chunk); err != nil {
				return err
			}
		}
		if !s.kept {
			s.kept = true
			c.keys.Add(recordID{chunk.Log, chunk.Record}, s.sectionKey)
		}
	}
	return nil
}

// section is an opened record, or the reason why it could not be opened.
type section struct {
	*seal.Section
	sectionKey
	record uint32
	kept   bool
	err    error
}

func (c *content) open(record uint32, src io.ReaderAt, size uint32, key sectionKey) *section {
	s := &section{record: record, sectionKey: key, kept: key.head != nil}
	if !s.kept {
		s.head = make([]byte, headSize())
		if _, s.err = src.ReadAt(s.head, 0); s.err != nil {
			return s
		}
		if s.key, s.err = seal.UnwrapHead(s.head, c.terms().Identities); s.err != nil {
			return s
		}
	}
	s.Section, s.err = seal.OpenDamagedSection(withHead{src, s.head}, int64(size), s.key)
	return s
}

// withHead reads a section whose first bytes were not fetched again.
type withHead struct {
	src  io.ReaderAt
	head []byte
}

func (w withHead) ReadAt(p []byte, offset int64) (int, error) {
	n, err := w.src.ReadAt(p, offset)
	if offset < int64(len(w.head)) {
		copy(p[:n], w.head[offset:])
	}
	return n, err
}

func (c *content) reread(ctx context.Context, log located, chunk table.Chunk) (*section, error) {
	r, err := log.Record(ctx, chunk.Log, chunk.Record)
	if err != nil {
		return nil, err
	}
	sealed, err := r.Section()
	if err != nil {
		return nil, err
	}
	return c.open(chunk.Record, bytes.NewReader(sealed), r.Sealed, sectionKey{}), nil
}

func (c *content) readChunk(s *section, chunk table.Chunk) (plain []byte, err error) {
	if s.err != nil {
		return nil, s.err
	}
	if chunk.Size > maxCached {
		plain = journal.Buffer(int(chunk.Size))
	}
	plain, err = s.ReadChunk(plain, seal.Row{ID: chunk.ID, Offset: chunk.Offset, Stored: chunk.Stored, Plain: chunk.Size, Coding: chunk.Coding})
	if err == nil {
		err = c.terms().Keys.Check(seal.KindData, chunk.ID, plain)
	}
	if err != nil {
		return nil, err
	}
	c.cache.add(chunk.ID, plain)
	return plain, nil
}
