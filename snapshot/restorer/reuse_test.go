package restorer

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func reuseOptions(t *testing.T) Options {
	keys := snapshottest.Keys()
	return Options{Target: t.TempDir(), Overwrite: IfChanged, Check: Check, Reuse: &keys}
}

// What is announced, what a dry run names and what is fetched are the same chunks: those that the older file lacks.
func TestRestoreFetchesWhatDiffers(t *testing.T) {
	const size = partSize + 1000
	data := snapshottest.DrawBytes(snapshottest.NewRandom(t), size)
	m := snapshottest.NewMemStore()
	n := m.CutFile(t, "image", data)
	root := m.PutTree(t, n)
	for name, c := range map[string]struct {
		older []byte
		most  int // chunks
	}{
		"the same":      {data, 0},
		"a block":       {slices.Concat(data[:5<<20], make([]byte, 4096), data[5<<20+4096:]), 3},
		"an insertion":  {slices.Concat([]byte("x"), data), 3},
		"swapped":       {slices.Concat(data[size/2:], data[:size/2]), 8},
		"grown":         {slices.Concat(data, data[:999]), 0},
		"nothing in it": {nil, len(n.Content) / snapshot.RowSize},
	} {
		t.Run(name, func(t *testing.T) {
			o := reuseOptions(t)
			path := filepath.Join(o.Target, "image")
			snapshottest.PutFile(t, path, string(c.older))
			var named []seal.ChunkID
			dry := o
			dry.DryRun, dry.WouldFetch = true, func(id seal.ChunkID) { named = append(named, id) }
			restore(t, m, root, "", dry)
			fetched := m.CountFetches()
			sum := restore(t, m, root, "", o)
			var bytes int64
			for _, id := range *fetched {
				bytes += int64(len(m.DataChunks[id]))
			}
			if len(*fetched) > c.most || len(m.Expected) != len(*fetched) || !slices.Equal(named, *fetched) {
				t.Errorf("%d chunks fetched, %d announced, %d named", len(*fetched), len(m.Expected), len(named))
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
	rng := snapshottest.NewRandom(t)
	var reused int64
	for range 150 {
		m, o := snapshottest.NewMemStore(), reuseOptions(t)
		m.ChunkSize, o.Sparse, o.Partial = 1000, rng.IntN(2) == 0, rng.IntN(2) == 0
		data := snapshottest.DrawBytes(rng, 1+rng.IntN(100_000))
		n, want := m.PutFile(t, "f", data), data
		if hole := int64(rng.IntN(len(data))); hole > 0 && rng.IntN(2) == 0 {
			n.Extents, n.Size = []int64{0, hole, hole + 5000, n.Size - hole}, n.Size+5000
			want = slices.Concat(data[:hole], make([]byte, 5000), data[hole:])
		}
		older, path := bytes.Clone(want), filepath.Join(o.Target, "f")
		for range rng.IntN(20) {
			older[rng.IntN(len(older))]++
		}
		snapshottest.PutFile(t, path, string(older))
		fails, meddles := rng.IntN(4) == 0, rng.IntN(2) == 0
		m.FailChunk = func(seal.ChunkID) error {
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
		sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), m.PutTree(t, n), "")
		must(t, err)
		if sum.Failed > 0 && fails {
			want = older
		}
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) || len(snapshottest.ListDir(t, o.Target)) != 1 {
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
	m, o := snapshottest.NewMemStore(), reuseOptions(t)
	m.ChunkSize, o.Verify = 16, true
	data := snapshottest.DrawBytes(snapshottest.NewRandom(t), 16*(snapshot.MaxRows+2*fetchAtOnce))
	n := m.PutFile(t, "f", data)
	must(t, n.SetRows(t.Context(), m, n.Content))
	root, path := m.PutTree(t, n), filepath.Join(o.Target, "f")
	restore(t, m, root, "", o)
	const rotten = fetchAtOnce + 5
	must(t, writeAt(path, 1600, string(make([]byte, 16*rotten))))
	must(t, os.Chtimes(path, n.MTime.Time(), n.MTime.Time()))
	fetched := m.CountFetches()
	restore(t, m, root, "", o)
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, data) || len(*fetched) != rotten {
		t.Errorf("%d chunks fetched, or other content: %v", len(*fetched), err)
	}
}

func TestEarlyPassesCountWhatTheyReuse(t *testing.T) {
	m, o := snapshottest.NewMemStore(), reuseOptions(t)
	root := m.PutTree(t, m.PutFile(t, "a", []byte("first")), m.PutFile(t, "b", []byte("second")))
	snapshottest.PutFile(t, o.Target+"/a", "first")
	snapshottest.PutFile(t, o.Target+"/b", "second, and more")
	first, err := snapshot.NewMatcher([]string{"a"}, nil)
	must(t, err)
	o.Early = NewEarly()
	restore(t, m, root, "", o.EarlyPass(first))
	if sum := restore(t, m, root, "", o); sum.Reused != 11 || sum.Bytes != 11 || len(m.Expected) > 0 {
		t.Errorf("%+v, %d chunks announced", sum, len(m.Expected))
	}
}
