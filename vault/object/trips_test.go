package object

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/vault/index"
)

// far is holders in simulated time, and the line to them. Each answer takes one round trip, and a holder
// sends one answer at a time.
type far struct {
	fastLine
	rows    map[shardrpc.Ref][]byte // a row that is absent is not found
	perByte time.Duration

	mu   sync.Mutex
	free map[ident.PublicKey]time.Time // when a holder has sent all that it owes
	sent map[ident.PublicKey]int64
}

const roundTrip = 100 * time.Millisecond

// farFrom copies the rows of some commits.
func (b *bed) farFrom(commits ...Commit) *far {
	f := &far{rows: map[shardrpc.Ref][]byte{}}
	for _, c := range commits {
		for _, s := range c.Segments {
			d, err := erasure.ParseDescriptor(s.Descriptor)
			for row := 0; err == nil && row < len(s.Nodes); row++ {
				ref := shardrpc.Ref{Segment: s.CID, Index: row}
				f.rows[ref], err = b.net.Holder(s.Nodes[row]).Get(b.t.Context(), ref, d.Shards[row], d.RowSize(), nil)
			}
			if err != nil {
				b.t.Fatal(err)
			}
		}
	}
	return f
}

// trips runs read with a new reader, and returns how many round trips it took.
func (f *far) trips(t *testing.T, cfg ReaderConfig, read func(*testing.T, *Reader)) (n int) {
	f.free, f.sent = map[ident.PublicKey]time.Time{}, map[ident.PublicKey]int64{}
	cfg.Line, cfg.Holder = f, func(node ident.PublicKey) shardrpc.Holder { return farHolder{far: f, node: node} }
	synctest.Test(t, func(t *testing.T) {
		r, begun := NewReader(cfg), time.Now()
		defer r.Close()
		read(t, r)
		n = int(time.Since(begun) / roundTrip)
	})
	return n
}

func (f *far) Received() (n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, sent := range f.sent {
		n += sent
	}
	return n
}

type farHolder struct {
	shardrpc.Holder
	far  *far
	node ident.PublicKey
}

func (h farHolder) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	return h.Range(ctx, ref, want, size, 0, size, dst)
}

func (h farHolder) Range(ctx context.Context, ref shardrpc.Ref, _ ident.CID, _, off, n int64, dst []byte) ([]byte, error) {
	f := h.far
	row, ok := f.rows[ref]
	if !ok {
		return nil, shardrpc.ErrNotFound
	}
	f.mu.Lock()
	done := time.Now().Add(max(0, time.Until(f.free[h.node])) + time.Duration(n)*f.perByte)
	f.free[h.node] = done
	f.mu.Unlock()
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-time.After(time.Until(done) + roundTrip):
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sent[h.node] += n
	return append(dst[:0], row[off:off+n]...), nil
}

// keptInMemory is a Kept.
type keptInMemory struct {
	sync.Map
	keys sync.Map
}

func (k *keptInMemory) Has(s ident.CID) bool       { _, ok := k.Map.Load(s); return ok }
func (k *keptInMemory) Save(s ident.CID, p []byte) { k.Store(s, bytes.Clone(p)) }
func (k *keptInMemory) Drop(s ident.CID)           { k.Delete(s) }

func (k *keptInMemory) Load(s ident.CID, p []byte) bool {
	v, ok := k.Map.Load(s)
	return ok && copy(p, v.([]byte)) == len(p)
}

func (k *keptInMemory) SaveKey(s ident.CID, _ int64, key seal.FileKey) { k.keys.Store(s, key) }

func (k *keptInMemory) Key(s ident.CID, _ int64) (seal.FileKey, bool) {
	v, _ := k.keys.Load(s)
	key, ok := v.(seal.FileKey)
	return key, ok
}

// grown is many small commits, each with one directory and one file in its metadata segment.
type grown struct {
	*far
	cfg   ReaderConfig
	kept  *keptInMemory
	trees []seal.ChunkID
	files []Content
}

func newGrown(t *testing.T, count int) *grown {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	g := &grown{cfg: b.readerConfig(), kept: &keptInMemory{}}
	var commits []Commit
	for i := range count {
		w := b.writer()
		id, err := w.Tree(t.Context(), fmt.Append(nil, "directory ", i))
		if err != nil {
			t.Fatal(err)
		}
		g.trees, g.files = append(g.trees, id), append(g.files, b.store(w, noise(100, uint64(i))))
		commits = append(commits, b.finish(w))
		g.cfg.Related = append(g.cfg.Related, commits[i].Segments[0].CID)
	}
	g.far, g.cfg.Kept = b.farFrom(commits...), g.kept
	return g
}

func (g *grown) walk(t *testing.T, r *Reader) {
	for i, id := range g.trees {
		if p, err := r.Tree(t.Context(), id); err != nil || string(p) != fmt.Sprint("directory ", i) {
			t.Fatalf("directory %d: %q, %v", i, p, err)
		}
	}
}

func TestRoundTripsOfAGrownTree(t *testing.T) {
	g := newGrown(t, 30)
	if n := g.trips(t, g.cfg, g.walk); n > scatteredAfter+1 {
		t.Errorf("the first walk takes %d round trips", n)
	}
	if n := g.trips(t, g.cfg, g.walk); n != 0 {
		t.Errorf("the second walk takes %d round trips", n)
	}
	n := g.trips(t, g.cfg, func(t *testing.T, r *Reader) {
		for _, c := range g.files {
			r.Expect(seal.ChunkID(c.Rows[:32]))
		}
		for i, c := range g.files {
			if p, err := load(r, c); err != nil || !bytes.Equal(p, noise(100, uint64(i))) {
				t.Fatalf("file %d differs: %v", i, err)
			}
		}
	})
	if n != 1 {
		t.Errorf("the expected files take %d round trips", n)
	}
}

func TestOneDirectoryFetchesOneSegment(t *testing.T) {
	g := newGrown(t, 2*scatteredAfter)
	g.trips(t, g.cfg, func(t *testing.T, r *Reader) {
		if _, err := r.Tree(t.Context(), g.trees[0]); err != nil {
			t.Fatal(err)
		}
	})
	if i := slices.IndexFunc(g.cfg.Related[1:], g.kept.Has); i >= 0 || !g.kept.Has(g.cfg.Related[0]) {
		t.Errorf("the directory's segment is not the only one that is kept (%d)", i)
	}
}

func TestDamagedCopiesAreReplaced(t *testing.T) {
	g := newGrown(t, 3)
	g.cfg.FalsePlace = func(_ index.Place, err error) { t.Errorf("a lane is blamed for a local copy: %v", err) }
	g.trips(t, g.cfg, g.walk)
	for i, damage := range []func([]byte) []byte{
		func(p []byte) []byte { p[len(p)/4] ^= 1; return p },
		func(p []byte) []byte { return p[:len(p)-1] },
		func(p []byte) []byte { clear(p); return p },
	} {
		p, _ := g.kept.Map.Load(g.cfg.Related[i])
		g.kept.Store(g.cfg.Related[i], damage(p.([]byte)))
	}
	if first, second := g.trips(t, g.cfg, g.walk), g.trips(t, g.cfg, g.walk); first != 3 || second != 0 {
		t.Errorf("%d round trips with damaged copies, and %d after that", first, second)
	}
}

// More segments than stay in memory are fetched for their directories, and none again for its file.
func TestAColdRestoreFetchesEachSegmentOnce(t *testing.T) {
	g := newGrown(t, 2*scatteredAfter)
	g.trips(t, g.cfg, func(t *testing.T, r *Reader) {
		r.short.keep = 1
		g.walk(t, r)
		before := g.Received()
		for i, c := range g.files {
			r.Expect(seal.ChunkID(c.Rows[:32]))
			if p, err := load(r, c); err != nil || !bytes.Equal(p, noise(100, uint64(i))) {
				t.Fatalf("file %d differs: %v", i, err)
			}
		}
		if again := g.Received() - before; again != 0 {
			t.Errorf("%d bytes are fetched again", again)
		}
	})
}

func TestFileKeysAreUnwrappedOnce(t *testing.T) {
	g := newGrown(t, 2)
	g.cfg.FalsePlace = func(_ index.Place, err error) { t.Errorf("a lane is blamed for a local key: %v", err) }
	g.kept.SaveKey(g.cfg.Related[0], 0, seal.FileKey{1}) // a wrong one is replaced
	g.trips(t, g.cfg, g.walk)
	g.cfg.Identities = nil // only the kept keys can open the segments now
	g.trips(t, g.cfg, g.walk)
}

func TestFileContentNeverComesFromACopy(t *testing.T) {
	g := newGrown(t, 1)
	g.trips(t, g.cfg, g.walk)
	clear(g.rows)
	g.trips(t, g.cfg, func(t *testing.T, r *Reader) {
		g.walk(t, r)
		_, err := load(r, g.files[0])
		wantErr(t, err, ErrLost)
	})
}

// Where the holders' uplinks are the limit, each sends its share of a segment, and no byte comes twice.
func TestSlowHoldersAllSend(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	w, data := b.writer(), noise(16*stripeWidth-8<<10, 1)
	c := b.store(w, data)
	commit := b.finish(w)
	f, cfg, segment := b.farFrom(commit), b.readerConfig(), commit.Segments[0].CID
	f.perByte = 800 * time.Nanosecond // 10 Mbit/s
	total := 2 * int64(len(f.rows[shardrpc.Ref{Segment: segment}]))
	read := func(t *testing.T, r *Reader) {
		if p, err := load(r, c); err != nil || !bytes.Equal(p, data) {
			t.Fatalf("the file differs: %v", err)
		}
	}
	f.trips(t, cfg, read)
	for i := range 4 {
		if sent := f.sent[b.key(i)]; sent > total/4*100/85 || f.Received() != total {
			t.Errorf("holder %d has sent %d bytes, and all %d, of %d", i, sent, f.Received(), total)
		}
	}

	t.Run("wrong parity is found and does no harm", func(t *testing.T) {
		cfg, found := cfg, make(chan ident.CID, 10)
		cfg.IllCoded = func(s ident.CID) { found <- s }
		parity := f.rows[shardrpc.Ref{Segment: segment, Index: 3}]
		flip := func() {
			for at := 0; at < len(parity); at += stripeWidth {
				parity[at] ^= 1
			}
		}
		flip()
		defer flip()
		if f.trips(t, cfg, read); len(found) != 1 {
			t.Errorf("the segment was reported %d times", len(found))
		}
	})
	t.Run("rows are lost", func(t *testing.T) {
		for _, row := range []int{0, 3} {
			delete(f.rows, shardrpc.Ref{Segment: segment, Index: row})
			f.trips(t, cfg, read)
		}
		delete(f.rows, shardrpc.Ref{Segment: segment, Index: 1})
		f.trips(t, cfg, func(t *testing.T, r *Reader) {
			_, err := load(r, c)
			wantErr(t, err, ErrLost)
		})
	})
}

// After many nights, a walk goes back and forth among their metadata segments, which are neither short nor full.
func TestManyLongSegmentsStayInMemory(t *testing.T) {
	const nights = 3 * defaultCache
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	var folders []seal.ChunkID
	for night := range uint64(nights) {
		w := b.writer()
		id, err := w.Tree(t.Context(), noise(shortLimit+1, night))
		if err != nil {
			t.Fatal(err)
		}
		folders = append(folders, id)
		b.finish(w)
	}
	r := b.reader()
	walk := func() (fetched int64) {
		for _, id := range folders {
			if _, err := r.Tree(t.Context(), id); err != nil {
				t.Fatal(err)
			}
		}
		return r.cfg.Counters.Fetched.Load()
	}
	walk() // by ranges, after which whole segments pay
	if before, after := walk(), walk(); after != before {
		t.Errorf("%d bytes are fetched again", after-before)
	}
}
