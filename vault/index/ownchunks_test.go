package index

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/seal"
)

const sweptPool = 2 * runLeast

// drawIndex has short and long commits of two lanes. Some are broken off, released or not signed here.
func drawIndex(t *testing.T, r *rand.Rand) *Index {
	t.Helper()
	x := Mem(lane(1))
	released, signed := map[ident.CID]bool{}, map[ident.CID]bool{}
	for n := range 1 + r.IntN(6) {
		name := fmt.Sprint("segment ", n)
		p := partOf(name, r.Perm(sweptPool)[:[]int{1, 500, runLeast}[r.IntN(3)]])
		for i := 0; i < len(p.Chunks); i += 5 {
			p.Chunks[i].Kind = seal.KindTree
		}
		writer := x
		if r.IntN(5) == 0 {
			writer = newIndex(&failing{database: x.db, updates: r.IntN(3), err: ErrClosed}, x.lane)
		}
		err := writer.AddCommit(cid("e"+name), lane(byte(1+r.IntN(4)/3)), cid("m"+name), p)
		if writer == x {
			must(t, err)
		}
		released[cid(name)], signed[cid("e"+name)] = r.IntN(5) == 0, r.IntN(5) > 0
	}
	x.SetReleased(released)
	x.SetSigned(signed)
	return x
}

// damageBlock flips a bit in one block of a run, if there is one.
func damageBlock(t *testing.T, r *rand.Rand, x *Index) {
	t.Helper()
	must(t, x.update(func(t tx) error {
		runs := getRuns(t)
		if len(runs) == 0 {
			return nil
		}
		table, key := runs[r.IntN(len(runs))].table(), blockKey(0)
		p := append([]byte(nil), t.get(table, key)...)
		p[r.IntN(len(p))] ^= 1
		return t.put(table, key, p)
	}))
}

// Law: OwnChunks gives what Own gives, whether its sweep has kept all chunks, some or none, and after a later release.
func TestOwnChunksAgreeWithOwn(t *testing.T) {
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	ids := make([]seal.ChunkID, sweptPool+100)
	for i := range ids {
		ids[i] = hashed(i)
	}
	places := map[bool]int{} // by whether they came from memory
	for round := range 16 {
		x := drawIndex(t, r)
		if round%4 == 1 {
			damageBlock(t, r, x)
		}
		most := []int{math.MaxInt, math.MaxInt, 1 + r.IntN(1000)}[round%3]
		own := x.ownChunks(lane(1), math.MaxInt64, most)
		if len(own.chunks) > most {
			t.Fatalf("round %d: %d chunks are kept, and %d fit", round, len(own.chunks), most)
		}
		if round%2 == 0 && len(own.places) > 0 {
			released := maps.Clone(*x.released.Load())
			released[own.places[r.IntN(len(own.places))].Segment] = true
			x.SetReleased(released)
		}
		for i, found := range own.Find(ids) {
			want, _ := x.Own(seal.KindData, ids[i], lane(1))
			var got Place
			if found != nil {
				got = *found
				places[got.Row == seal.Row{}]++
			}
			got.Row, want.Row = seal.Row{}, seal.Row{}
			if got != want {
				t.Fatalf("round %d, chunk %d: %+v, not %+v", round, i, got, want)
			}
		}
	}
	if len(places) < 2 {
		t.Errorf("the search has not met places both in memory and beyond it: %v", places)
	}
}

// A small backup does not pay for a sweep, and a large one finds all its chunks without the index.
func TestSweepOnlyForManyLookUps(t *testing.T) {
	each(t, func(t *testing.T, x *Index) {
		must(t, x.AddCommit(cid("entry"), lane(1), cid("meta"), partOf("data", rand.New(rand.NewPCG(1, 1)).Perm(runLeast))))
		for lookUps, want := range map[int64]int{10: 0, runLeast: runLeast} {
			own, kept := x.OwnChunks(lane(1), lookUps), 0
			for i := range runLeast {
				if id := hashed(i); own.kept(&id) != nil {
					kept++
				}
			}
			if kept != want {
				t.Errorf("for %d look-ups, %d chunks are in memory", lookUps, kept)
			}
		}
	})
}
