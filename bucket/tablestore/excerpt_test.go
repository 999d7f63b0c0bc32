package tablestore_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore/memvault"
)

const smallObject = 10_000

// neighbours are the chunks of one committed record.
type neighbours struct {
	t      *testing.T
	plains [][]byte
	chunks []table.Chunk
}

// committedNeighbours returns 20 small chunks in three pieces. Only the last chunk is compressed.
func committedNeighbours(t *testing.T, v *memvault.Vault) neighbours {
	var plains [][]byte
	for range 19 {
		plains = append(plains, noise(smallObject))
	}
	return committedTogether(t, v, append(plains, bytes.Repeat(noise(100), 100)))
}

func committedTogether(t *testing.T, v *memvault.Vault, plains [][]byte) neighbours {
	g, n := start(t, v, 1), neighbours{t: t, plains: plains}
	defer g.stop()
	u := g.NewUpload()
	defer u.Close()
	for _, p := range n.plains {
		if err := u.Add(t.Context(), p); err != nil {
			t.Fatal(err)
		}
	}
	if err := g.name("a", u); err != nil {
		t.Fatal(err)
	}
	n.chunks = chunksOf(t, g, "a")
	return n
}

// read compares one chunk, and returns the bytes that the holders have sent for it.
func (n neighbours) read(ctx context.Context, g *gateway, d *distant, i int) int64 {
	n.t.Helper()
	var got []byte
	before := d.sent()
	err := g.Read(ctx, n.chunks[i:i+1], func(_ int, p []byte) error { got = bytes.Clone(p); return nil })
	if err != nil || !bytes.Equal(got, n.plains[i]) {
		n.t.Fatalf("chunk %d is not what was stored: %v", i, err)
	}
	return d.sent() - before
}

func TestASmallChunkCostsOnlyItsBlocks(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		n := committedNeighbours(t, v)
		g, d := far(t, v, onlyKeys)
		n.read(t.Context(), g, d, 0) // with the head
		for i := 1; i < 19; i++ {
			if sent := n.read(t.Context(), g, d, i); sent <= smallObject+16 || sent > 16<<10 {
				t.Errorf("chunk %d has cost %d bytes; want its blocks, which hide its size", i, sent)
			}
		}
		compressed, checked := n.read(t.Context(), g, d, 19), n.read(table.WithCaching(t.Context(), table.Uncached), g, d, 1)
		if compressed < 5*smallObject || checked < 64<<10 {
			t.Errorf("a compressed chunk has cost %d bytes, and a check %d; want their whole pieces", compressed, checked)
		}
	})
}

// A few bytes could match their ID by chance under a wrong key, so only the tag of their piece may vouch for them.
func TestATinyChunkIsNoExcerpt(t *testing.T) {
	for size, isExcerpt := range map[int]bool{15: false, 16: true} {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			n := committedTogether(t, v, [][]byte{noise(smallObject), noise(size), noise(10 * smallObject)})
			g, d := far(t, v, onlyKeys)
			n.read(t.Context(), g, d, 0) // with the head
			if sent := n.read(t.Context(), g, d, 1); (sent < 64<<10) != isExcerpt {
				t.Errorf("a chunk of %d bytes has cost %d", size, sent)
			}
		})
	}
}

func TestNeighboursComeInWholePiecesAndStayOnDisk(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		n, dir := committedNeighbours(t, v), t.TempDir()
		for _, process := range []struct{ chunks, trips int }{{1, 1}, {1, 0}, {20, 3}, {20, 0}} {
			g, d := far(t, v, in(dir), cached)
			begun := time.Now()
			for i := range process.chunks {
				if sent := n.read(t.Context(), g, d, i); i == 0 && sent > 2*smallObject {
					t.Errorf("the first chunk has cost %d bytes", sent)
				}
			}
			if trips := int(time.Since(begun) / roundTrip); trips != process.trips {
				t.Errorf("%d round trips, want %+v", trips, process)
			}
			g.stop()
		}
	})
}

func TestAHolderThatAltersAnExcerptIsFound(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		n := committedNeighbours(t, v)
		g, d := far(t, v, cached)
		d.holders[1].lies.Store(true)
		n.read(t.Context(), g, d, 15)
		if d.holders[0].foundToBeLiar.Load() || !d.holders[1].foundToBeLiar.Load() {
			t.Error("the holder that sent the chunk is not the only one blamed")
		}
	})
}
