//go:build slow

package carry

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unique"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
	"holdfast/vault/index"
)

// nightsBed is a history in memory, and patterns for it.
type nightsBed struct {
	*snapshottest.MemStore
	t       *testing.T
	rng     *rand.Rand
	roots   []seal.ChunkID
	exclude *snapshot.Matcher
	room    int
}

// searchNights tries each list of patterns with a memory that drops some parts, and with one that drops none.
func searchNights(t *testing.T, f func(b nightsBed)) {
	for seed := range 2 * len(snapshottest.Patterns) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			b := nightsBed{MemStore: snapshottest.NewMemStore(), t: t, rng: rand.New(rand.NewPCG(uint64(seed), 3)), room: 4 << 10 << (14 * (seed % 2))}
			b.roots = snapshottest.Nights(t, b.MemStore, b.rng, 6)
			b.exclude = snapshottest.Matcher(t, snapshottest.Patterns[seed/2]...)
			f(b)
		})
	}
}

func (b nightsBed) top(root seal.ChunkID) snapshot.Folder {
	return snapshot.Folder{Source: b.Source(), Tree: root}
}

func (b nightsBed) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b nightsBed) without(root seal.ChunkID, exclude func(string) bool) seal.ChunkID {
	made, _ := snapshottest.PlainCopy(b.t, b.top(root), b.MemStore, exclude)
	return made
}

// Invariant: whatever was compared before, only the plain copy without the excluded files passes as a replacement.
func TestOnlyTheRightReplacementPasses(t *testing.T) {
	searchNights(t, func(b nightsBed) {
		c := &comparisons{}
		c.pairs.SetRoom(b.room)
		c.shared.SetRoom(b.room)
		var right, offered []seal.ChunkID
		for _, root := range b.roots {
			right = append(right, b.without(root, b.exclude.Excludes))
			lacking := b.without(root, func(at string) bool { return b.exclude.Excludes(at) || b.rng.IntN(500) == 0 })
			leaking := b.without(root, func(at string) bool { return b.exclude.Excludes(at) && b.rng.IntN(50) > 0 })
			offered = append(offered, right[len(right)-1], root, lacking, leaking)
		}
		for i, root := range b.roots {
			for _, made := range offered {
				err := c.compare(b.t.Context(), b.top(root), b.top(made), b.exclude, snapshot.MaxCopied)
				if err != nil && !errors.Is(err, ErrIncomplete) {
					b.t.Fatal(err)
				}
				if isRight := made == right[i]; isRight != (err == nil) {
					b.t.Fatalf("night %d: the replacement is right: %v; the verdict: %v", i, isRight, err)
				}
			}
		}
	})
}

// segmentOf spreads chunks over so many segments that most have one.
func segmentOf(id seal.ChunkID) ident.CID { return ident.SumRaw(id[:2]) }

func (b nightsBed) keeping(c *keptCheck, chunks map[seal.ChunkID]bool, lookUps *int) keptRun {
	r := keptRun{keptCheck: c, places: func(_ seal.Kind, id seal.ChunkID) ([]index.Place, error) {
		*lookUps++
		return []index.Place{{Segment: segmentOf(id)}}, nil
	}}
	for id := range chunks {
		r.kept.add(unique.Make(segmentOf(id)))
	}
	return r
}

// Invariant: whatever was checked before, a reference set passes only if it has a segment for each chunk.
func TestEachMissingSegmentIsFound(t *testing.T) {
	searchNights(t, func(b nightsBed) {
		c := &keptCheck{}
		c.parts.SetRoom(b.room)
		for night, root := range b.roots {
			chunks := b.ChunksOf(b.t, root)
			r := b.keeping(c, chunks, new(int))
			b.must(r.run(b.t.Context(), b.top(root), snapshot.MaxCopied))
			for id := range chunks {
				if b.Trees[id] == nil && id[2] > 0 { // of the data chunks, a sample
					continue
				}
				delete(r.kept, unique.Make(segmentOf(id)))
				if err := r.run(b.t.Context(), b.top(root), snapshot.MaxCopied); !errors.Is(err, ErrIncomplete) {
					b.t.Fatalf("night %d without chunk %v: %v", night, id, err)
				}
				r.kept.add(unique.Make(segmentOf(id)))
			}
		}
	})
}

// plainMatches adds the excluded chunks of a chosen snapshot to secret.
func (b nightsBed) plainMatches(root seal.ChunkID, chosen bool, secret map[seal.ChunkID]bool) (m matches) {
	top := "none"
	b.must(snapshot.Walk(b.t.Context(), b.Source(), root, "/", func(at string, n *snapshot.Node) error {
		if !b.exclude.Excludes(at) {
			return nil
		}
		if !strings.HasPrefix(at, top) {
			top, m.count, m.paths = at+"/", m.count+1, withNames(m.paths, at)
		}
		if n.Type == snapshot.File {
			m.files, m.bytes = m.files+1, m.bytes+n.Size
		}
		return eachChunk(b.t.Context(), b.Source(), n, func(id seal.ChunkID) error {
			if chosen {
				secret[id] = true
			}
			return nil
		})
	}))
	return m
}

func (b nightsBed) plainCopies(root seal.ChunkID, isCarried bool, secret map[seal.ChunkID]bool) (named copies) {
	b.must(snapshot.Walk(b.t.Context(), b.Source(), root, "/", func(at string, n *snapshot.Node) error {
		return eachChunk(b.t.Context(), b.Source(), n, func(id seal.ChunkID) error {
			if goes, ok := secret[id]; ok && !b.exclude.Excludes(at) {
				named, secret[id] = withNames(named, at), goes && !isCarried
			}
			return nil
		})
	}))
	return named
}

// Invariant: the findings and the secrets of a rewrite equal those of plain walks.
func TestFindingsEqualThoseOfPlainWalks(t *testing.T) {
	searchNights(t, func(b nightsBed) {
		ctx, r := b.t.Context(), &Rewrite{Verifier: Verifier{exclude: b.exclude}}
		secret, want := newSecrets(mostChunks), map[seal.ChunkID]bool{}
		byName, byContent := snapshot.NewOnce[matches](b.room), snapshot.NewOnce[copies](b.room)
		for range secret.Passes() {
			for night, root := range b.roots {
				chosen := b.rng.IntN(2) == 0
				got, err := r.matching(ctx, b.Source(), chosen, secret, byName).Run(ctx, b.top(root), snapshot.MaxCopied)
				if plain := b.plainMatches(root, chosen, want); err != nil || !reflect.DeepEqual(got, plain) {
					b.t.Fatalf("night %d has %+v, want %+v: %v", night, got, plain, err)
				}
			}
			for night, root := range b.roots {
				isCarried := b.rng.IntN(2) == 0
				got, err := r.sameContent(ctx, b.Source(), isCarried, secret, byContent).Run(ctx, b.top(root), snapshot.MaxCopied)
				if plain := b.plainCopies(root, isCarried, want); err != nil || !reflect.DeepEqual(got, plain) {
					b.t.Fatalf("night %d has the copies %q, want %q: %v", night, got, plain, err)
				}
			}
			if got := maps.Collect(secret.All()); !maps.Equal(got, want) {
				b.t.Fatalf("%d secrets differ from the %d of plain walks", len(got), len(want))
			}
		}
	})
}

func TestPlanAndVerificationCostWhatDiffers(t *testing.T) {
	b := nightsBed{MemStore: snapshottest.NewMemStore(), t: t, exclude: snapshottest.Matcher(t, "*.tmp")}
	ctx, r, secret := t.Context(), &Rewrite{Verifier: Verifier{exclude: b.exclude}}, newSecrets(mostChunks)
	byName, byContent := &snapshot.Once[matches]{}, &snapshot.Once[copies]{}
	for range secret.Passes() {
		for night, root := range snapshottest.QuietNights(t, b.MemStore, 12000, 5) {
			lookUps, made := 0, b.without(root, b.exclude.Excludes)
			kept := b.keeping(&r.keeping, b.ChunksOf(t, made), &lookUps)
			b.Reads = 0
			_, nameErr := r.matching(ctx, b.Source(), true, secret, byName).Run(ctx, b.top(root), snapshot.MaxCopied)
			_, contentErr := r.sameContent(ctx, b.Source(), true, secret, byContent).Run(ctx, b.top(root), snapshot.MaxCopied)
			b.must(errors.Join(nameErr, contentErr, kept.run(ctx, b.top(made), snapshot.MaxCopied)))
			b.must(r.comparing.compare(ctx, b.top(root), b.top(made), b.exclude, snapshot.MaxCopied))
			t.Logf("night %d: %d reads, %d look-ups", night, b.Reads, lookUps)
			if night > 0 && b.Reads+lookUps > 40 {
				t.Errorf("night %d costs too much", night)
			}
		}
	}
}
