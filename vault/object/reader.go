package object

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/syncmap"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/straggler"
	"holdfast/seal"
	"holdfast/vault/index"
)

// ReaderConfig says where a reader finds things and with what it opens them.
type ReaderConfig struct {
	// Stragglers knows the holders that hang. They are asked last. May be nil.
	Stragglers *straggler.Watch

	Keys       seal.Keys
	Identities []seal.Identity // tried in turn

	// Places returns where a chunk may be, the best first.
	Places func(kind seal.Kind, id seal.ChunkID) ([]index.Place, error)
	// Rest looks for more places, where Places has told of those that were easily found:
	// it is asked when all of these have failed, and reports whether to ask Places again.
	// May be nil.
	Rest func() bool
	// Unlisted returns why Places may not know all places: the errors of index parts that could
	// not be read. May be nil.
	Unlisted func() error
	// Locate returns where a segment's shards are.
	Locate func(segment ident.CID) (Location, error)
	Holder func(node ident.PublicKey) shardrpc.Holder

	Counters *Counters // may be nil
	Subset   *Subset   // nil prefers the data rows
	// Line is this machine's way to the holders. Nil is one that is fast and never cut.
	Line Line

	// Kept, unless nil, is asked for tree objects and index parts before the holders, and is given
	// the segments that were fetched whole for those.
	Kept Kept
	// Related are the metadata segments that may hold the tree objects to be read, the likeliest
	// first. They are fetched into Kept if those turn out to be scattered.
	Related []ident.CID

	// Spool takes the segments of a database's pieces, and is closed with the reader. Nil reads them like other chunks.
	Spool *Spool
	// Prefers reports whether a segment is one of those that the writer has counted on for its pieces. May be nil.
	Prefers func(segment ident.CID) bool

	// CacheSegments is for how many full segments there is room in memory, besides the short
	// ones; 0 is 4, or fewer where memory is tight. The same room takes more segments that are not full.
	CacheSegments int
	// Nearby says that all holders are on this machine. No round trip is to be covered, so the cache is smaller.
	Nearby bool
	// Hedge is the least time that a holder gets before another one is asked for the
	// same bytes; three times what answers of that length usually take, if that is
	// more. 0 is 50 milliseconds for ranges and four times as long for whole rows.
	Hedge time.Duration

	// Fault is told of every holder that failed, and how: shardrpc.ErrLied is the
	// one error that a holder cannot have without guilt. May be nil.
	Fault func(node ident.PublicKey, ref shardrpc.Ref, err error)
	// IllCoded is told of a segment of which a healthy read found that its rows do not
	// belong together: its writer is to blame, and no holder. The read goes on with the
	// data rows. May be nil.
	IllCoded func(segment ident.CID)
	// Salvaged is told of a segment that was put together from damaged shards, since too few are
	// whole. May be nil.
	Salvaged func(segment ident.CID)
	// Guesses says that what holders give of damaged shards may be unverified. A salvaged row that is
	// wrong is then lost, and not the writer's fault.
	// Ranged reads then do without the end of a section, which may be wrong or cut off.
	Guesses bool
	// Random returns a number from 0 to below n: it decides which healthy reads go
	// through the decoder. It is called by several goroutines at once. Nil is the
	// program's own source; a test has one that it can foresee.
	Random func(n int) int
	// FalsePlace is told of every place that did not hold its chunk although the
	// segment could be read: its lane has lied, or the segment is ill-coded. May be
	// nil.
	FalsePlace func(place index.Place, err error)
}

const (
	defaultCache = 4
	defaultHedge = 50 * time.Millisecond
	// rowPatience is how much longer a whole row may take than a range, at least.
	rowPatience = 4
	// wholeLimit is the longest segment that is fetched whole: a full one.
	wholeLimit = 32 << 20
	maxPadding = 255 // of its k rows
	fullBuffer = wholeLimit + maxPadding
	// shortLimit is the longest segment that is kept among the short ones. Such are the
	// segments of small commits: after many of them a snapshot lies scattered over hundreds.
	shortLimit    = 1 << 20
	shortRoom     = 24 << 20
	shortSegments = 128
	// anyNumberOfSegments limits a cache by its bytes alone. The folders of a snapshot lie in the metadata segments of
	// many nights, and a walk goes back and forth among those.
	anyNumberOfSegments = math.MaxInt
	// plainBuffers is how many chunks are on their way out at once.
	plainBuffers = 8
	plainSize    = seal.MaxChunk + 64 // the decoder likes a little room behind
)

// Reader gets chunks back. It is safe for concurrent use. It is closed when
// nothing is read any more.
type Reader struct {
	cfg       ReaderConfig
	coders    coders
	health    *health
	rowPace   *pace.Answers
	rangePace *pace.Answers
	rates     pace.Rates
	cache     *cache
	short     *cache // of segments up to shortLimit
	chunks    *pool
	openings  openings
	targets   targetCache
	plan      plan
	lookedUp  lookedUp
	tails     tails
	searches  searches
	flow      flow         // of stripes, and of rows that are fetched ahead
	stripes   *stripes     // nil if only whole rows are fetched
	misses    atomic.Int64 // see missed
	fetched   syncmap.Map  // see hasFetched
	unspooled syncmap.Map  // see hasFailed
	caught    syncmap.Map  // nodes that have sent wrong bytes without a proof

	done  <-chan struct{}
	stop  context.CancelCauseFunc
	after func(func()) (stop func() bool)

	mu     sync.Mutex
	closed bool
	group  sync.WaitGroup
}

// NewReader makes a reader. It starts nothing.
func NewReader(cfg ReaderConfig) *Reader {
	if cfg.Counters == nil {
		cfg.Counters = &Counters{}
	}
	sizes := sizesOfReader(cfg.Nearby)
	if cfg.CacheSegments <= 0 {
		cfg.CacheSegments = sizes.segments
	}
	hedgeRows := cfg.Hedge
	if cfg.Hedge <= 0 {
		cfg.Hedge, hedgeRows = defaultHedge, rowPatience*defaultHedge
	}
	measured := cfg.Line != nil
	if !measured {
		cfg.Line = fastLine{}
	}
	if !cfg.Guesses { // mending takes long, and ends
		cfg.Holder = withoutHung(cfg.Holder, cfg.Line)
	}
	cfg.fillCallbacks()
	ctx, stop := context.WithCancelCause(context.Background())
	reads := pace.NewReads(cfg.Line.Received)
	r := &Reader{
		cfg: cfg, health: newHealth(),
		rowPace:   reads.Answers(hedgeRows),
		rangePace: reads.Answers(cfg.Hedge),
		chunks:    newPool(plainSize, sizes.chunks),
		done:      ctx.Done(),
		stop:      stop,
		after:     func(f func()) func() bool { return context.AfterFunc(ctx, f) },
	}
	r.cache = newCache(int64(cfg.CacheSegments)*fullBuffer, anyNumberOfSegments, r.spawn, r.evicted)
	if sizes.segments < defaultCache {
		r.guardSmallCache()
	}
	r.short = newCache(sizes.short, shortSegments, r.spawn, r.evicted)
	if measured {
		r.flow.sent = cfg.Line.Received
	}
	if measured && cfg.Subset == nil && !cfg.Guesses {
		r.stripes = newStripes()
	}
	return r
}

func (cfg *ReaderConfig) fillCallbacks() {
	if cfg.Fault == nil {
		cfg.Fault = func(ident.PublicKey, shardrpc.Ref, error) {}
	}
	if cfg.IllCoded == nil {
		cfg.IllCoded = func(ident.CID) {}
	}
	if cfg.Salvaged == nil {
		cfg.Salvaged = func(ident.CID) {}
	}
	if cfg.Random == nil {
		cfg.Random = anyNumber
	}
	if cfg.FalsePlace == nil {
		cfg.FalsePlace = func(index.Place, error) {}
	}
}

// Close stops what is fetched ahead, waits for it, and forgets the file keys.
func (r *Reader) Close() {
	r.mu.Lock()
	wasClosed := r.closed
	r.closed = true
	r.mu.Unlock()
	r.stop(ErrClosed)
	r.cache.stop()
	r.short.stop()
	r.group.Wait()
	r.cache.clear()
	r.short.clear()
	r.chunks.release()
	r.openings.clear()
	if !wasClosed {
		r.cfg.Spool.Close()
	}
}

// enter begins a call: the context that it returns ends with the caller's and with
// the reader; leave ends it.
func (r *Reader) enter(ctx context.Context) (_ context.Context, leave func(), err error) {
	if isOver(r.done) {
		return nil, nil, ErrClosed
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stop := r.after(func() { cancel(ErrClosed) })
	return ctx, func() { stop(); cancel(nil) }, nil
}

// spawn runs f in a goroutine that Close waits for, unless the reader is closed.
func (r *Reader) spawn(f func()) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return false
	}
	r.group.Go(f)
	return true
}

// locate remembers what it was told: a segment has many chunks.
func (r *Reader) locate(segment ident.CID) (*target, error) {
	if t := r.targets.get(segment); t != nil {
		return t, nil
	}
	l, err := r.cfg.Locate(segment)
	if err != nil {
		return nil, err
	}
	t, err := newTarget(segment, l)
	if err == nil {
		r.targets.put(t)
	}
	return t, err
}

func (r *Reader) fault(node ident.PublicKey, ref shardrpc.Ref, err error) {
	r.cfg.Fault(node, ref, err)
}

// evicted remembers segments that had to go before a good part of them was read: to
// fetch them whole again would be a waste.
func (r *Reader) evicted(e *entry) {
	if n := int64(len(e.sealed)); n > smallSegment && !e.ahead && !e.local && e.served < n/wholeShare {
		r.plan.rangesOnly(e.segment)
	}
}

// cacheOf returns the cache that has buffers for a segment.
func (r *Reader) cacheOf(t *target) *cache {
	if t.padded() <= shortLimit {
		return r.short
	}
	return r.cache
}

// whole returns a segment from the cache; see cache.acquire.
func (r *Reader) whole(ctx context.Context, t *target) (*entry, func(), error) {
	return r.cacheOf(t).acquire(ctx, r.fromHolders(t))
}

func (r *Reader) fromHolders(t *target) request {
	fetch := func(ctx context.Context, buffer []byte) ([]byte, error) {
		if err := r.fetchWhole(ctx, t, buffer); err != nil {
			return nil, err
		}
		return buffer[:t.size()], nil
	}
	return request{entryName: entryName{segment: t.segment}, size: t.padded(), fetch: fetch}
}
