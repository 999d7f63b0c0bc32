package snapshot_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// rooms have a memory drop nearly everything, some, and nothing.
var rooms = []int{1, 30 << 10, 64 << 20}

// copyRun copies one snapshot after another.
type copyRun struct {
	t       *testing.T
	from    *snapshottest.MemStore
	to      *snapshottest.Commits
	copier  snapshot.Copier
	exclude *snapshot.Matcher
}

func newCopyRun(t *testing.T, from *snapshottest.MemStore, sameKeys bool, room int) *copyRun {
	r := &copyRun{t: t, from: from, to: snapshottest.NewCommits(snapshottest.NightChunk - 1)}
	if sameKeys {
		r.to.ChunkSize = snapshottest.NightChunk
	}
	r.copier = snapshot.Copier{From: from.Source(), To: r.to, SameKeys: sameKeys, Memory: snapshot.NewCopyMemory(room)}
	return r
}

// copy begins a commit and writes a tree into it.
func (r *copyRun) copy(root seal.ChunkID, excludes bool) (made seal.ChunkID, stats snapshot.Stats, excluded []string) {
	r.to.Begin()
	c := r.copier
	if excludes {
		c.Exclude = func(path string, _ *snapshot.Node) bool { return r.exclude.Excludes(path) }
		c.MayExclude = r.exclude.Below
		c.Excluded = func(path string) { excluded = append(excluded, path) }
	}
	made, stats, err := c.Copy(r.t.Context(), root)
	if err != nil {
		r.t.Fatal(err)
	}
	return made, stats, excluded
}

func (r *copyRun) commit(root, made seal.ChunkID) {
	r.to.Commit()
	if !r.copier.SameKeys {
		r.copier.Earlier = &snapshot.EarlierCopy{From: r.copier.From, To: r.to.Source(), FromRoot: root, ToRoot: made}
	}
}

func (r *copyRun) checkCopy(root seal.ChunkID, excludes bool) seal.ChunkID {
	var wantExcluded []string
	plain := snapshottest.NewMemStore()
	plain.ChunkSize = r.to.ChunkSize
	want, wantStats := snapshottest.PlainCopy(r.t, snapshot.Folder{Source: r.copier.From, Tree: root}, plain, func(path string) bool {
		goes := excludes && r.exclude.Excludes(path)
		if goes {
			wantExcluded = append(wantExcluded, path)
		}
		return goes
	})
	made, stats, excluded := r.copy(root, excludes)
	if made != want || !reflect.DeepEqual(stats, wantStats) || !slices.Equal(excluded, wantExcluded) {
		r.t.Fatalf("the copy is %v with %+v and without %q; want %v with %+v and without %q", made, stats, excluded, want, wantStats, wantExcluded)
	}
	return made
}

func (r *copyRun) checkReferences(made seal.ChunkID) {
	isKept := func(home snapshot.Home) bool { return r.to.Refers[home] && !r.to.Barred[home] }
	for id := range r.to.ChunksOf(r.t, made) {
		if !slices.ContainsFunc(r.to.Homes[id], isKept) {
			r.t.Fatalf("the commit does not keep chunk %v", id)
		}
	}
}

// Invariant: whatever a memory holds or has dropped, a copy equals the plain one, and its commit refers to a home of each
// chunk that is not barred. Commits fail on the way, and homes are lost.
func TestCopiesEqualPlainOnes(t *testing.T) {
	effort.Slow(t)
	for seed := range 18 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng, from := rand.New(rand.NewPCG(uint64(seed), 1)), snapshottest.NewMemStore()
			roots := snapshottest.Nights(t, from, rng, 8)
			r := newCopyRun(t, from, seed%2 == 0, rooms[seed%3])
			r.exclude = snapshottest.Matcher(t, snapshottest.Patterns[seed/2]...)
			for _, root := range roots {
				made := r.checkCopy(root, r.copier.SameKeys && rng.IntN(4) > 0)
				if rng.IntN(6) == 0 {
					continue
				}
				r.commit(root, made)
				r.checkReferences(made)
				switch rng.IntN(8) {
				case 0, 1:
					r.to.BarAny(rng)
				case 2:
					r.copier.Memory = snapshot.NewCopyMemory(rooms[seed%3])
				}
			}
		})
	}
}

func TestACopyCostsWhatDiffers(t *testing.T) {
	const files, nights, begun = 12000, 12, 2
	from := snapshottest.NewMemStore()
	roots := snapshottest.QuietNights(t, from, files, nights)
	for _, c := range []struct{ sameKeys, excludes, isResumed bool }{{}, {isResumed: true}, {sameKeys: true}, {sameKeys: true, excludes: true}} {
		r := newCopyRun(t, from, c.sameKeys, rooms[2])
		r.exclude = snapshottest.Matcher(t, "*.tmp")
		for night, root := range roots {
			if night == 1 && c.isResumed {
				r.copier.Memory = snapshot.NewCopyMemory(rooms[2])
			}
			if night == begun+1 {
				from.Reads, r.to.Reads, r.to.LookUps = 0, 0, 0
			}
			made, _, _ := r.copy(root, c.excludes)
			r.commit(root, made)
		}
		reads, lookUps := (from.Reads+r.to.Reads)/(nights-begun-1), r.to.LookUps/(nights-begun-1)
		t.Logf("%+v: %d reads and %d look-ups a night", c, reads, lookUps)
		if reads > 25 || lookUps > files/10 {
			t.Errorf("%+v: that is too much", c)
		}
	}
}
