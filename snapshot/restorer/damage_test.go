package restorer

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

var errGone, errAway = errors.New("gone"), errors.New("away")

func noise(n int) []byte {
	p := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(p)
	return p
}

// failRows makes chunks of a file fail, by their numbers.
func failRows(m *snapshottest.MemStore, n snapshot.Node, with map[int]error) {
	failing := map[seal.ChunkID]error{}
	for i, err := range with {
		failing[snapshot.RowAt(n.Content, i).ID] = err
	}
	m.FailChunk = func(id seal.ChunkID) error { return failing[id] }
}

// damageOf restores with Partial, and returns the one failure.
func damageOf(t *testing.T, m *snapshottest.MemStore, root seal.ChunkID, o Options) *Damage {
	t.Helper()
	o.Partial, o.Check, o.Lost = true, Check, func(err error) bool { return errors.Is(err, errGone) }
	sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, "")
	var d *Damage
	if err != nil || sum.Failed != 1 || !errors.As(sum.Failures[0].Err, &d) {
		t.Fatalf("%+v: %v", sum, err)
	}
	return d
}

// wantGaps compares a damaged file with the whole one.
func wantGaps(t *testing.T, path string, whole []byte, d *Damage, gaps ...Gap) {
	t.Helper()
	if !slices.Equal(d.Gaps, gaps) || d.Unwritten != nil {
		t.Fatalf("gaps %v, want %v; unwritten: %v", d.Gaps, gaps, d.Unwritten)
	}
	want := slices.Clone(whole)
	for _, g := range gaps {
		clear(want[g.Offset:][:g.Length])
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("%d bytes that differ outside the gaps: %v", len(got), err)
	}
}

// Gaps are ranges of the file, also across its holes. A later run keeps what an earlier one has
// saved, and no overwrite rule takes a damaged file for a whole one.
func TestPartialFile(t *testing.T) {
	data := noise(18000)
	whole := slices.Concat(data[:4000], make([]byte, 1000), data[4000:])
	for _, overwrite := range []Overwrite{IfChanged, IfNewer, Never} {
		m := snapshottest.NewMemStore()
		n := m.PutFile(t, "db", data)
		n.Extents, n.Size = []int64{0, 4000, 5000, 14000}, 19000
		root := m.PutTree(t, n, m.PutFile(t, "whole", []byte("whole")))
		o := Options{Target: t.TempDir(), Overwrite: overwrite}
		path := filepath.Join(o.Target, "db")

		failRows(m, n, map[int]error{1: errGone, 2: errGone, 5: errAway})
		d := damageOf(t, m, root, o)
		wantGaps(t, path, whole, d, Gap{3000, 1000, true}, Gap{5000, 5000, true}, Gap{16000, 3000, false})
		if !errors.Is(d, errGone) || !errors.Is(d, errAway) {
			t.Errorf("causes: %v", d)
		}
		snapshottest.WantFile(t, filepath.Join(o.Target, "whole"), "whole")

		failRows(m, n, map[int]error{0: errAway, 2: errGone})
		wantGaps(t, path, whole, damageOf(t, m, root, o), Gap{7000, 3000, true})

		m.FailChunk = nil
		if sum := restore(t, m, root, "", o); sum.Files != 1 {
			t.Errorf("overwrite %v: %+v", overwrite, sum)
		}
		snapshottest.WantFile(t, path, string(whole))
	}
}

func TestPartialWritesNothingOverAFile(t *testing.T) {
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "db", noise(9000))
	root := m.PutTree(t, n)
	o := Options{Target: t.TempDir(), Overwrite: Always}
	failRows(m, n, map[int]error{0: errGone, 1: errGone, 2: errGone})
	if d := damageOf(t, m, root, o); d.Unwritten != errNothingLeft || len(snapshottest.ListDir(t, o.Target)) > 0 {
		t.Errorf("nothing left: %v, %q", d, snapshottest.ListDir(t, o.Target))
	}
	snapshottest.PutFile(t, filepath.Join(o.Target, "db"), "yesterday's")
	failRows(m, n, map[int]error{1: errGone})
	if d := damageOf(t, m, root, o); d.Unwritten != errOccupied || len(snapshottest.ListDir(t, o.Target)) != 1 {
		t.Errorf("in the way: %v, %q", d, snapshottest.ListDir(t, o.Target))
	}
	snapshottest.WantFile(t, filepath.Join(o.Target, "db"), "yesterday's")
}

// A lost chunk list is one gap, and the lists after it are read. What an earlier run has saved of a
// list that is lost since cannot be checked, and is the last copy.
func TestPartialChunkList(t *testing.T) {
	m, data := snapshottest.NewMemStore(), noise(9000)
	n := m.PutFile(t, "db", data)
	for row := range slices.Chunk(n.Content, snapshot.RowSize) {
		p, err := wire.Encode(snapshottest.ChunksObject(1, row))
		must(t, err)
		id, _ := m.Tree(t.Context(), p)
		n.List = append(append(n.List, id[:]...), 0xb8, 0x0b, 0, 0, 0, 0, 0, 0)
	}
	n.Content = nil
	delete(m.Trees, n.Lists()[1])
	o := Options{Target: t.TempDir()}
	path, root := filepath.Join(o.Target, "db"), m.PutTree(t, n)
	wantGaps(t, path, data, damageOf(t, m, root, o), Gap{3000, 3000, false})
	saved := damageOf(t, m, root, o)
	delete(m.Trees, n.Lists()[2])
	if d := damageOf(t, m, root, o); d.Unwritten == nil {
		t.Errorf("replaced by one with more gaps: %v", d)
	}
	wantGaps(t, path, data, saved, Gap{3000, 3000, false})
}

// What a power failure has left in a large file's part does not show in a gap.
func TestPartialContinuesPart(t *testing.T) {
	effort.Slow(t)
	m, data := snapshottest.NewMemStore(), noise(partSize)
	m.ChunkSize = snapshot.MaxChunk
	n := m.PutFile(t, "image", data)
	o := Options{Target: t.TempDir(), Overwrite: IfChanged}
	part, _ := partName(&n)
	must(t, os.WriteFile(filepath.Join(o.Target, part), append(slices.Clip(data[:snapshot.MaxChunk]), "stray"...), 0o600))
	failRows(m, n, map[int]error{0: errGone, 1: errGone})
	snapshottest.PutFile(t, filepath.Join(o.Target, "image"), "in the way") // the part stays: it has the last copy of a chunk
	if d := damageOf(t, m, m.PutTree(t, n), o); d.Unwritten != errOccupied {
		t.Errorf("in the way: %v", d)
	}
	must(t, os.Remove(filepath.Join(o.Target, "image")))
	wantGaps(t, filepath.Join(o.Target, "image"), data, damageOf(t, m, m.PutTree(t, n), o), Gap{snapshot.MaxChunk, snapshot.MaxChunk, true})
}

// What a part holds of a chunk list that is missing now cannot be checked, and may be the last copy.
func TestPartialKeepsPartWithoutItsList(t *testing.T) {
	m, data := snapshottest.NewMemStore(), noise(3000)
	n := m.PutFile(t, "image", data)
	n.List, n.Content = append(make([]byte, 32), 0xb8, 0x0b, 0, 0, 0, 0, 0, 0), nil
	n.Extents, n.Size = []int64{0, 3000}, partSize
	o := Options{Target: t.TempDir(), Partial: true, Check: Check}
	part, _ := partName(&n)
	must(t, os.WriteFile(filepath.Join(o.Target, part), data, 0o600))
	if sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), m.PutTree(t, n), ""); err != nil || sum.Failed != 1 {
		t.Fatalf("%+v: %v", sum, err)
	}
	snapshottest.WantFile(t, filepath.Join(o.Target, part), string(data))
}

// A part that cannot get its name may hold the last copy of a chunk, and the next run continues it.
func TestPartialKeepsUnplacedPart(t *testing.T) {
	mark := damagedTime
	defer func() { damagedTime = mark }()
	for _, why := range []error{errUnmarked, errOccupied} {
		m, data := snapshottest.NewMemStore(), noise(6000)
		n := m.PutFile(t, "image", data)
		n.Extents, n.Size, n.Mode = []int64{0, 6000}, partSize, 0o644
		o := Options{Target: t.TempDir(), Check: Check, Overwrite: IfChanged}
		path, root := filepath.Join(o.Target, "image"), m.PutTree(t, n)
		part, _ := partName(&n)
		must(t, os.WriteFile(filepath.Join(o.Target, part), data[:3000], 0o600))
		if errors.Is(why, errUnmarked) {
			damagedTime = snapshot.Time{320_760_000, 1e9} // no disk gives this back
			failRows(m, n, map[int]error{0: errGone, 1: errAway})
		} else {
			m.FailChunk = func(seal.ChunkID) error { return errors.Join(errAway, os.WriteFile(path, nil, 0o600)) }
		}
		if d := damageOf(t, m, root, o); !errors.Is(d.Unwritten, why) {
			t.Fatalf("got %v, want %v", d, why)
		}
		damagedTime = mark
		failRows(m, n, map[int]error{0: errGone})
		restore(t, m, root, "", o)
		if got, err := os.ReadFile(path); err != nil || !bytes.HasPrefix(got, data) {
			t.Errorf("after %q: %d bytes, %v", why, len(got), err)
		}
	}
}
