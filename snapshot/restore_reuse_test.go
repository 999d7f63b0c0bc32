package snapshot

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/chunker"
	"holdfast/seal"
)

func drawBytes(rng *rand.Rand, n int) []byte {
	p := make([]byte, n)
	rand.NewChaCha8([32]byte{byte(rng.Uint32()), byte(rng.Uint32())}).Read(p)
	return p
}

// cutFile is memStore.file with the chunks of a real backup.
func (m *memStore) cutFile(t *testing.T, name string, content []byte) Node {
	var c Content
	cutter := chunker.New(testKeys().Chunker)
	cutter.Reset(bytes.NewReader(content))
	for p, err := cutter.Next(); err != io.EOF; p, err = cutter.Next() {
		must(t, err)
		m.add(&c, p)
	}
	return Node{Name: []byte(name), Type: File, Mode: 0o644, Size: c.Size, Content: c.Rows}
}

func reuseOptions(t *testing.T) RestoreOptions {
	keys := testKeys()
	return RestoreOptions{Target: t.TempDir(), Overwrite: IfChanged, Check: testCheck, Reuse: &keys}
}

// countFetches has a store list the chunks that it gives out.
func (m *memStore) countFetches() *[]seal.ChunkID {
	var fetched []seal.ChunkID
	clear(m.expected)
	m.failChunk = func(id seal.ChunkID) error { fetched = append(fetched, id); return nil }
	return &fetched
}

// What is announced, what a dry run names and what is fetched are the same chunks: those that the older file lacks.
func TestRestoreFetchesWhatDiffers(t *testing.T) {
	const size = partSize + 1000
	data := drawBytes(newRandom(t), size)
	m := newMemStore()
	n := m.cutFile(t, "image", data)
	root := m.tree(t, n)
	for name, c := range map[string]struct {
		older []byte
		most  int // chunks
	}{
		"the same":      {data, 0},
		"a block":       {slices.Concat(data[:5<<20], make([]byte, 4096), data[5<<20+4096:]), 3},
		"an insertion":  {slices.Concat([]byte("x"), data), 3},
		"swapped":       {slices.Concat(data[size/2:], data[:size/2]), 8},
		"grown":         {slices.Concat(data, data[:999]), 0},
		"nothing in it": {nil, len(n.Content) / RowSize},
	} {
		t.Run(name, func(t *testing.T) {
			o := reuseOptions(t)
			path := filepath.Join(o.Target, "image")
			putFile(t, path, string(c.older))
			var named []seal.ChunkID
			dry := o
			dry.DryRun, dry.WouldFetch = true, func(id seal.ChunkID) { named = append(named, id) }
			restore(t, m, root, "", dry)
			fetched := m.countFetches()
			sum := restore(t, m, root, "", o)
			var bytes int64
			for _, id := range *fetched {
				bytes += int64(len(m.chunks[id]))
			}
			if len(*fetched) > c.most || len(m.expected) != len(*fetched) || !slices.Equal(named, *fetched) {
				t.Errorf("%d chunks fetched, %d announced, %d named", len(*fetched), len(m.expected), len(named))
			}
			if sum.Bytes != size || sum.Reused != size-bytes {
				t.Errorf("%d bytes fetched: %+v", bytes, sum)
			}
			if got, err := os.ReadFile(path); err != nil || !slices.Equal(got, data) {
				t.Errorf("other content: %v", err)
			}
		})
	}
}

// Whatever the older file holds, and whatever is done to it meanwhile, the result is the snapshot's file. If
// the source fails, the older file stays as it is.
func TestReuseNeverGivesWrongBytes(t *testing.T) {
	rng := newRandom(t)
	var reused int64
	for range 150 {
		m, o := newMemStore(), reuseOptions(t)
		m.size, o.Sparse, o.Partial = 1000, rng.IntN(2) == 0, rng.IntN(2) == 0
		data := drawBytes(rng, 1+rng.IntN(100_000))
		n, want := m.file(t, "f", data), data
		if hole := int64(rng.IntN(len(data))); hole > 0 && rng.IntN(2) == 0 {
			n.Extents, n.Size = []int64{0, hole, hole + 5000, n.Size - hole}, n.Size+5000
			want = slices.Concat(data[:hole], make([]byte, 5000), data[hole:])
		}
		older, path := bytes.Clone(want), filepath.Join(o.Target, "f")
		for range rng.IntN(20) {
			older[rng.IntN(len(older))]++
		}
		putFile(t, path, string(older))
		fails, meddles := rng.IntN(4) == 0, rng.IntN(2) == 0
		m.failChunk = func(seal.ChunkID) error {
			switch {
			case fails:
				return errors.New("out of reach")
			case meddles && rng.IntN(8) == 0:
				return os.Truncate(path, rng.Int64N(n.Size))
			case meddles:
				return writeAt(path, rng.Int64N(n.Size), "meddled")
			}
			return nil
		}
		sum, err := (&Restorer{Source: m.source(), Options: o}).Restore(t.Context(), m.tree(t, n), "")
		must(t, err)
		if sum.Failed > 0 && fails {
			want = older
		}
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) || len(listDir(t, o.Target)) != 1 {
			t.Fatalf("other content, or more files: %+v, %v", sum, err)
		}
		reused += sum.Reused
	}
	if reused == 0 {
		t.Error("nothing was reused")
	}
}

// A file that seemed the same is mended by Verify with the chunks that differ, also if chunk lists name them.
func TestVerifyFetchesWhatDiffers(t *testing.T) {
	m, o := newMemStore(), reuseOptions(t)
	m.size, o.Verify = 16, true
	data := drawBytes(newRandom(t), 16*(maxRows+2*fetchAtOnce))
	n := m.file(t, "f", data)
	must(t, n.setContent(t.Context(), m, n.Content))
	root, path := m.tree(t, n), filepath.Join(o.Target, "f")
	restore(t, m, root, "", o)
	const rotten = fetchAtOnce + 5
	must(t, writeAt(path, 1600, string(make([]byte, 16*rotten))))
	must(t, os.Chtimes(path, n.MTime.Time(), n.MTime.Time()))
	fetched := m.countFetches()
	restore(t, m, root, "", o)
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, data) || len(*fetched) != rotten {
		t.Errorf("%d chunks fetched, or other content: %v", len(*fetched), err)
	}
}

func TestEarlyPassesCountWhatTheyReuse(t *testing.T) {
	m, o := newMemStore(), reuseOptions(t)
	root := m.tree(t, m.file(t, "a", []byte("first")), m.file(t, "b", []byte("second")))
	putFile(t, o.Target+"/a", "first")
	putFile(t, o.Target+"/b", "second, and more")
	first, err := NewMatcher([]string{"a"}, nil)
	must(t, err)
	o.Early = NewEarly()
	restore(t, m, root, "", o.EarlyPass(first))
	if sum := restore(t, m, root, "", o); sum.Reused != 11 || sum.Bytes != 11 || len(m.expected) > 0 {
		t.Errorf("%+v, %d chunks announced", sum, len(m.expected))
	}
}
