package tablestore_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/seeded"
)

const shortRange = 16 << 10

// loneRange reads a range as the S3 endpoint reads one that continues no other.
func loneRange(ctx context.Context, r table.Reader, chunks []table.Chunk, offset, length int) ([]byte, error) {
	object := &bucket.Object{Chunks: chunks}
	for _, c := range chunks {
		object.Size += int64(c.Size)
	}
	var got bytes.Buffer
	span, err := new(bucket.Bucket).Span(object, int64(offset), int64(length))
	if err == nil {
		err = span.Alone().Send(ctx, r, &got)
	}
	return got.Bytes(), err
}

func (o objects) haveRange(t *testing.T, r table.Reader, key string, offset, length int) {
	t.Helper()
	got, err := loneRange(t.Context(), r, chunksOf(t, r, key), offset, length)
	if err != nil || !bytes.Equal(got, o[key][offset:][:length]) {
		t.Fatalf("the %d bytes at %d of %s are not those that were stored: %v", length, offset, key, err)
	}
}

func onlyKeys(c *tablestore.Config) { c.CacheSize = -1 }

func TestALoneRangeCostsItsPiecesAndOneRoundTrip(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		o, dir := committed(t, v, 5<<20), t.TempDir()
		offsets := []int{100_000, 2<<20 - 100, 5<<20 - shortRange} // in four pieces; the directories take one more
		for _, most := range []int64{(4+1)<<16 + 1<<10, 0} {       // the second process has the disk cache
			g, d := far(t, v, in(dir), cached)
			begun := time.Now()
			for _, offset := range offsets {
				o.haveRange(t, g, "a", offset, shortRange)
				o.haveRange(t, g, "a", offset+1, shortRange-1)
			}
			if took := time.Since(begun); d.sent() > most || took > 3*roundTrip {
				t.Errorf("three ranges fetched %d bytes in %v; want at most %d", d.sent(), took, most)
			}
			g.stop()
		}
	})
}

func TestLoneRangesOfEveryKindOfChunk(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1, cached), objects{}
		u := g.NewUpload()
		defer u.Close()
		for _, p := range [][]byte{noise(77), noise(300_001), bytes.Repeat(noise(999), 400), noise(700_000), noise(3), noise(9), noise(270_000)} {
			if err := u.Add(t.Context(), p); err != nil {
				t.Fatal(err)
			}
			o["a"] = append(o["a"], p...)
		}
		if err := g.name("a", u); err != nil {
			t.Fatal(err)
		}
		for range 3 { // in the open log, and then at new machines
			for range 30 {
				offset := random.IntN(len(o["a"]))
				o.haveRange(t, g, "a", offset, 1+random.IntN(min(100_000, len(o["a"])-offset)))
			}
			g.stop()
			g, _ = far(t, v, cached)
		}
	})
}

func TestAWriterKeepsItsKeysAndACheckReadsTheHead(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1, onlyKeys), objects{}
		o.put(g, "a", 10_000)
		g.stop()
		g, d := far(t, v, in(g.dir), onlyKeys)
		o.areIn(t, g)
		first, sealed := d.sent(), int64(chunksOf(t, g, "a")[0].Sealed)
		_, err := readAll(table.WithCaching(t.Context(), table.Uncached), g)
		if err != nil || first > sealed-1600 || d.sent()-first < sealed {
			t.Errorf("of %d bytes, a read fetched %d and a check %d: %v", sealed, first, d.sent()-first, err)
		}
	})
}

func TestSomeReadersCheckWholeChunks(t *testing.T) {
	for _, who := range []string{"a trustee", "a check", "a gateway after a rotation"} {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			g, o, ctx := start(t, v, 1, cached), objects{}, t.Context()
			o.put(g, "a", 1<<20)
			g.stop()
			switch who {
			case "a check":
				ctx = table.WithCaching(ctx, table.Uncached)
			case "a gateway after a rotation":
				v.Rotate()
			}
			g, d := far(t, v, in(g.dir), cached, func(c *tablestore.Config) { c.Salvage = who == "a trustee" })
			got, err := loneRange(ctx, g, chunksOf(t, g, "a"), 5, 10)
			if err != nil || !bytes.Equal(got, o["a"][5:15]) || d.sent() < 1<<20 {
				t.Errorf("%s fetched %d bytes: %v", who, d.sent(), err)
			}
		})
	}
}

// A download can outlast a takeover, after which the place of its chunk holds another one.
func TestARangeIsNeverServedFromAnotherChunkAtItsPlace(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1, cached), objects{}
		o.put(g, "a", 1<<20)
		g.commit()
		then := o.now()
		time.Sleep(time.Minute)
		o.put(g, "b", 1<<20)
		time.Sleep(time.Second) // synthetic: the key is saved
		o.haveRange(t, g, "b", 5, shortRange)
		old, stale := chunksOf(t, g, "b"), g.dir
		g.stop()
		g = start(t, v, 1, cached, withWords(v), asOf(then))
		eventually(t, "it writes", g.writes)
		o.put(g, "b", 1<<20)
		if g.commit(); chunksOf(t, g, "b")[0].Place != old[0].Place {
			t.Fatal("the place was not used again")
		}
		if _, err := loneRange(t.Context(), g, old, 5, shortRange); err == nil {
			t.Error("a range of the earlier chunk was served from the later one")
		}
		g.stop()
		if err := os.Remove(filepath.Join(stale, "table.db")); err != nil {
			t.Fatal(err)
		}
		o.haveRange(t, start(t, v, 1, in(stale), cached), "b", 5, shortRange)
	})
}
