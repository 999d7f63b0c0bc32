package tablestore_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
)

const (
	roundTrip = 50 * time.Millisecond
	uplink    = 2_500_000 // bytes a second
)

// distant reads rows without proofs from holders that are a round trip away.
type distant struct {
	*memvault.Client
	vault   *memvault.Vault
	limited bool // each holder has an uplink
	holders [4]struct {
		line          chan struct{}
		sent          atomic.Int64
		lies, hangs   atomic.Bool
		foundToBeLiar atomic.Bool
	}
}

// far starts a gateway that reads so. It counts from after the start.
func far(t *testing.T, v *memvault.Vault, options ...option) (*gateway, *distant) {
	d := &distant{Client: v.Client(1), vault: v}
	for i := range d.holders {
		d.holders[i].line = make(chan struct{}, 1)
	}
	g, err := tryStart(t, d.Client, append(options, func(c *tablestore.Config) { c.Ledger = d })...)
	if err != nil {
		t.Fatal(err)
	}
	for i := range d.holders {
		d.holders[i].sent.Store(0)
	}
	return g, d
}

func (d *distant) ReadUnproven(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte, late func()) error {
	h := &d.holders[row]
	if time.Sleep(roundTrip); h.hangs.Load() {
		late()
		<-ctx.Done()
		return ctx.Err()
	}
	if d.limited {
		h.line <- struct{}{}
		time.Sleep(time.Duration(len(dst)) * time.Second / uplink)
		<-h.line
	}
	h.sent.Add(int64(copy(dst, d.vault.Nodes[row].Shard(segment, row)[offset:])))
	if h.lies.Load() {
		dst[len(dst)/2]++
	}
	return nil
}

func (d *distant) Confirm(_ context.Context, segment ident.CID, row int, offset int64, got []byte) {
	if !bytes.HasPrefix(d.vault.Nodes[row].Shard(segment, row)[offset:], got) {
		d.holders[row].foundToBeLiar.Store(true)
	}
}

func (d *distant) sent() (n int64) {
	for i := range d.holders {
		n += d.holders[i].sent.Load()
	}
	return n
}

func cached(c *tablestore.Config) { c.CacheSize = 8 << 20 }

// committed returns one object of each size, which a gateway has committed before it stopped.
func committed(t *testing.T, v *memvault.Vault, sizes ...int) objects {
	g, o := start(t, v, 1), objects{}
	for i, size := range sizes {
		o.put(g, string(rune('a'+i)), size)
	}
	g.stop()
	return o
}

func chunksOf(t *testing.T, r table.Reader, key string) (chunks []table.Chunk) {
	if err := r.View(t.Context(), func(v table.View) error {
		row, _, err := v.Get([]byte(key))
		chunks = row.Chunks
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return chunks
}

func TestSequentialRangesAreFetchedOnceAndAhead(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		const size, step = 8 << 20, 64 << 10
		want := committed(t, v, size)["a"]
		g, d := far(t, v)
		object, begun := &bucket.Object{Chunks: chunksOf(t, g, "a")}, time.Now()
		object.Size = size
		var got bytes.Buffer
		for offset := int64(0); offset < size; offset += step {
			span, err := new(bucket.Bucket).Span(object, offset, step)
			span.ReadAhead(g)
			if err = errors.Join(err, span.Send(t.Context(), g, &got)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(roundTrip / 10)
		}
		waited := time.Since(begun) - size/step*roundTrip/10
		if !bytes.Equal(got.Bytes(), want) || d.sent() > size*11/10 || waited > roundTrip {
			t.Errorf("%d bytes were fetched for %d, and the reader waited %v", d.sent(), got.Len(), waited)
		}
	})
}

func TestReadersOfOneChunkShareItsFetch(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		o := committed(t, v, 1<<20)
		g, d := far(t, v)
		var readers sync.WaitGroup
		for range 8 {
			readers.Go(func() {
				if got, err := readAll(t.Context(), g); err != nil || !o.equal(got) {
					t.Errorf("a reader got other bytes: %v", err)
				}
			})
		}
		if readers.Wait(); d.sent() > 1200<<10 {
			t.Errorf("%d bytes were fetched", d.sent())
		}
	})
}

func TestALargeReadUsesAllUplinks(t *testing.T) {
	effort.Slow(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		const size = 24 << 20
		o := committed(t, v, size)
		g, d := far(t, v)
		d.limited = true
		begun := time.Now()
		o.areIn(t, g)
		if share := size / time.Since(begun).Seconds() / (4 * uplink); share < 0.8 || d.sent() > size*21/20 {
			t.Errorf("the read reached %.2f of the uplinks' sum, and fetched %d bytes", share, d.sent())
		}
	})
}

func TestReadsWithoutProofsSurviveAndFindABadHolder(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		o := committed(t, v, 10_000, 9<<20)
		for bad := range 4 {
			g, d := far(t, v)
			d.holders[bad].hangs.Store(true)
			o.areIn(t, g)
			d.holders[bad].hangs.Store(false)
			d.holders[bad].lies.Store(true)
			before := d.holders[bad].sent.Load()
			o.areIn(t, g)
			for i := range d.holders {
				h := &d.holders[i]
				if h.foundToBeLiar.Load() != (i == bad && h.sent.Load() > before) {
					t.Errorf("holder %d lies, and the verdict on %d is %v", bad, i, h.foundToBeLiar.Load())
				}
			}
			g.stop()
		}
	})
}

func TestPausedReadersGiveUpTheirReadAhead(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		o := committed(t, v, 13<<20)
		g, _ := far(t, v)
		chunks, resume := chunksOf(t, g, "a"), make(chan struct{})
		var readers sync.WaitGroup
		for range 3 {
			readers.Go(func() {
				var got []byte
				err := g.Read(t.Context(), chunks, func(_ int, p []byte) error { <-resume; got = append(got, p...); return nil })
				if err != nil || !bytes.Equal(got, o["a"]) {
					t.Errorf("a paused reader got other bytes: %v", err)
				}
			})
			synctest.Wait()
		}
		time.Sleep(time.Minute)
		begun := time.Now()
		if o.areIn(t, g); time.Since(begun) > 2*roundTrip {
			t.Errorf("beside paused readers, four records took %v", time.Since(begun))
		}
		close(resume)
		readers.Wait()
	})
}

func TestTheDiskCacheOutlastsAKillAndDamage(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		o, dir := committed(t, v, 100, 10_000, 70_000, 2<<20), t.TempDir()
		path := filepath.Join(dir, "sealed.cache")
		fetched := func() int64 {
			g, d := far(t, v, in(dir), cached)
			defer g.kill()
			o.areIn(t, g)
			return d.sent()
		}
		if first, second := fetched(), fetched(); first < 2<<20 || second != 0 {
			t.Fatalf("the first process fetched %d bytes, and the second %d", first, second)
		}
		whole, _ := os.ReadFile(path)
		for key, content := range o {
			if bytes.Contains(whole, content[:32]) {
				t.Errorf("the cache has the plaintext of %s", key)
			}
		}
		flipped := slices.Clone(whole)
		for i := 100; i < len(flipped); i += 3001 {
			flipped[i]++
		}
		for name, file := range map[string][]byte{"flipped": flipped, "cut": whole[:len(whole)/2], "noise": noise(len(whole))} {
			if err := os.WriteFile(path, file, 0o600); err != nil {
				t.Fatal(err)
			}
			if first, second := fetched(), fetched(); first == 0 || second != 0 {
				t.Errorf("%s: the first process fetched %d bytes, and the second %d", name, first, second)
			}
		}
		g, _ := far(t, v, in(dir), func(c *tablestore.Config) { c.CacheSize = -1 })
		if _, err := os.Stat(path); err == nil {
			t.Error("a cache that is turned off stays on the disk")
		}
		g.stop()
		if err := os.Mkdir(path, 0o700); err != nil || fetched() == 0 {
			t.Errorf("a cache that cannot be opened has served reads: %v", err)
		}
	})
}

func TestTheDiskCacheMisleadsNoReadAfterALogNumberIsUsedAgain(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		dir, o := t.TempDir(), objects{}
		restart := func(g *gateway, options ...option) *gateway {
			g.stop()
			return start(t, v, 1, append(options, in(dir), cached)...)
		}
		g := start(t, v, 1, in(dir), cached)
		o.put(g, "a", 1<<20)
		g.commit()
		then := o.now()
		time.Sleep(time.Minute)
		o.put(g, "b", 1<<20)
		o.areIn(t, g)
		old := chunksOf(t, g, "b")[0]
		g = restart(g, withWords(v), asOf(then))
		eventually(t, "it writes", g.writes)
		o.put(g, "b", 1<<20)
		if again := chunksOf(t, g, "b")[0]; again.Place != old.Place || again.ID == old.ID {
			t.Fatalf("the place %+v was not used again: %+v", old.Place, again.Place)
		}
		o.areIn(t, g)
		g = restart(g)
		if o.areIn(t, g); g.Stats().DiskHits < 2 {
			t.Errorf("the stale entry was not replaced: %+v", g.Stats())
		}
	})
}

func TestEqualContentElsewhereHidesNoLostRecord(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, content := start(t, v, 1), noise(1000)
		for _, key := range []string{"a", "b"} {
			if err := g.tryPut(key, content); err != nil {
				t.Fatal(err)
			}
			g.commit()
		}
		s, err := tablestore.OpenNewest(t.Context(), v.Client(9), t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		read := func(key string) error {
			return s.Read(t.Context(), chunksOf(t, s, key), func(int, []byte) error { return nil })
		}
		first := read("a")
		for _, n := range v.Nodes {
			n.Set(memvault.Down)
		}
		if synctest.Wait(); first != nil || read("b") == nil {
			t.Errorf("the second object was not read from its holders; the first: %v", first)
		}
	})
}

func TestAnUncachedReadAsksTheHolders(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		o := committed(t, v, 10_000)
		g, d := far(t, v, cached)
		o.areIn(t, g)
		first := d.sent()
		if got, err := readAll(table.WithCaching(t.Context(), table.Uncached), g); err != nil || !o.equal(got) || d.sent() < first+10_000 {
			t.Errorf("the read fetched %d bytes: %v", d.sent()-first, err)
		}
	})
}
