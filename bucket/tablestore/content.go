package tablestore

import (
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/erasure"
	"holdfast/internal/bg"
	"holdfast/internal/system/memory"
	"holdfast/internal/system/ringfile"
	"holdfast/seal"
)

const (
	groupsAhead    = 5               // of one Read
	allGroupsAhead = 6               // of all Reads together
	slowReader     = 2 * time.Second // for one group
	keptKeys       = 4096
)

// located is a log with its rows.
type located struct {
	journal.Chain
	code      erasure.Code
	committed bool          // the rows of the Chain's source come with proofs
	unproven  []journal.Row // all n rows of a closed log; nil if they cannot be read without proofs
}

// cheapest returns the log's rows, without proofs if they can be read so.
func (l located) cheapest(number uint64) []journal.Row {
	if l.unproven != nil {
		return l.unproven
	}
	return l.Source.Rows(number)
}

// content reads chunks. It is safe for concurrent use.
type content struct {
	terms  func() *Terms
	locate func(log uint64) (located, error)
	cache  *chunkCache
	disk   *ringfile.Cache // nil except in a gateway
	turns  chan struct{}   // one for each group that is read ahead
	trail  trail

	keys       recent[recordID, seal.PayloadKey] // that this process has unwrapped, and that have given a good chunk
	keyFile    *keyFile                          // nil except in a gateway
	unprovable recent[recordID, struct{}]        // records that the current identity does not open
}

type recordID struct {
	log    uint64
	offset uint32
}

// headSize is the length of a record's age header with the nonce, and ageHeader that without it.
func headSize() int64 { return seal.SealedSize(0, 1) - 16 }
func ageHeader() int  { return int(headSize()) - 16 }

func newContent(terms func() *Terms, locate func(uint64) (located, error)) *content {
	c := &content{terms: terms, locate: locate, cache: newChunkCache(), turns: make(chan struct{}, memory.Pick(1, 2, allGroupsAhead))}
	c.keys = newRecent[recordID, seal.PayloadKey](keptKeys)
	c.unprovable = newRecent[recordID, struct{}](keptKeys)
	return c
}

// group is neighbouring chunks of one log.
type group struct {
	first   int
	chunks  []table.Chunk
	keep    bool // the caches keep its chunks, also the large ones
	excerpt bool // its only chunk is read without the rest of its pieces
	plains  [][]byte
	pooled  [][]byte // those of plains that are its own
	err     error
	done    chan struct{} // nil unless it is read ahead
	cancel  func()
}

// Read implements table.Reader.
func (c *content) Read(ctx context.Context, chunks []table.Chunk, f func(int, []byte) error) error {
	for i, chunk := range chunks {
		plain := c.cache.get(ctx, keyOf(chunk))
		if plain == nil {
			s := stream{content: c, chunks: chunks, keep: isShort(chunks) && table.CachingOf(ctx) == table.Cached, next: i, depth: groupsAhead}
			return s.run(ctx, f)
		}
		if err := f(i, plain); err != nil {
			return err
		}
	}
	return nil
}

// stream is one Read, from its first chunk that is not in memory.
type stream struct {
	*content
	chunks []table.Chunk
	keep   bool
	next   int      // the first chunk that is in no group yet
	ahead  []*group // that are read ahead, each with a turn
	depth  int      // how many those may be
}

// run reads ahead only while there are turns, so a slow client holds up no other.
func (s *stream) run(ctx context.Context, f func(int, []byte) error) error {
	defer s.dropAhead()
	for len(s.ahead) > 0 || s.next < len(s.chunks) {
		var g *group
		if len(s.ahead) == 0 {
			g = s.plan()
			s.readAhead(ctx)
			g.err = s.fill(ctx, g)
		} else {
			g, s.ahead = s.ahead[0], s.ahead[1:]
			<-g.done
			<-s.turns // the group is now the Read's own
			s.readAhead(ctx)
		}
		err := s.deliver(g, f)
		if g.recycle(); err != nil {
			return err
		}
	}
	return nil
}

func (s *stream) plan() *group {
	g := &group{first: s.next, chunks: firstGroup(s.chunks[s.next:]), keep: s.keep}
	s.next += len(g.chunks)
	return g
}

func (s *stream) readAhead(ctx context.Context) {
	for len(s.ahead) < s.depth && s.next < len(s.chunks) && s.reserve() {
		g := s.plan()
		ctx, cancel := context.WithCancel(ctx)
		g.done, g.cancel, s.ahead = make(chan struct{}), cancel, append(s.ahead, g)
		go func() {
			defer close(g.done)
			defer cancel()
			g.err = s.fill(ctx, g)
		}()
	}
}

// deliver calls f with a group's chunks. A reader that dawdles while others lack turns reads ahead no more.
func (s *stream) deliver(g *group, f func(int, []byte) error) error {
	if len(s.ahead) > 0 {
		var watching sync.WaitGroup
		delivering, stop := context.WithCancel(context.Background())
		defer watching.Wait()
		defer stop()
		watching.Go(func() {
			for s.depth > 0 && bg.Sleep(delivering, slowReader) {
				if len(s.turns) == cap(s.turns) {
					s.dropAhead()
				}
			}
		})
	}
	for i := 0; i < len(g.plains) && g.err == nil; i++ {
		g.err = f(g.first+i, g.plains[i])
	}
	return g.err
}

func (s *stream) dropAhead() {
	for _, g := range slices.Backward(s.ahead) {
		g.cancel()
		<-g.done
		g.recycle()
		<-s.turns
		s.next = g.first
	}
	s.ahead, s.depth = nil, 0
}

func (c *content) reserve() bool {
	select {
	case c.turns <- struct{}{}:
		return true
	default:
		return false
	}
}
