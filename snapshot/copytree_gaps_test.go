package snapshot_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

var errGone = errors.New("gone")

// lossy is a source that has lost about one chunk in 30, but no root.
type lossy struct {
	snapshot.Source
	roots    []seal.ChunkID
	isMended bool
}

func (s *lossy) check(id seal.ChunkID) error {
	if id[5] < 8 && !s.isMended && !slices.Contains(s.roots, id) {
		return errGone
	}
	return nil
}

func (s *lossy) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	if err := s.check(id); err != nil {
		return nil, err
	}
	return s.Source.Tree(ctx, id)
}

// lostIn returns the paths that a plain walk cannot read.
func lostIn(ctx context.Context, at snapshot.Folder) (paths []string, _ error) {
	nodes, err := snapshot.NewDirReader(ctx, at.Source, at.Tree, at.Level)
	if err != nil {
		return nil, err
	}
	err = nodes.Each(ctx, func(n *snapshot.Node) error {
		var below []string
		err := snapshot.Chunks(ctx, at.Source, n, func(snapshot.Row, []byte) error { return nil })
		if n.Type == snapshot.Dir {
			below, err = lostIn(ctx, at.Below(n))
		}
		if err != nil {
			below = []string{at.PathOf(n)}
		}
		paths = append(paths, below...)
		return nil
	})
	return paths, err
}

// Invariant: whatever a memory holds or has dropped, a copy lacks exactly what is lost at that time, and names all of it.
func TestCopiesWithGapsEqualPlainOnes(t *testing.T) {
	effort.Slow(t)
	for seed := range 9 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng, from := rand.New(rand.NewPCG(uint64(seed), 4)), snapshottest.NewMemStore()
			src := &lossy{Source: from.Source(), roots: snapshottest.Nights(t, from, rng, 6)}
			from.FailChunk = src.check
			r := newCopyRun(t, from, false, rooms[seed%3])
			r.copier.From = src
			for night, root := range src.roots {
				if night%4 == 0 {
					src.isMended = night > 0
					r.copier.Gaps = &snapshot.Gaps{Lost: func(err error) bool { return errors.Is(err, errGone) }}
				}
				r.checkGaps(root)
			}
		})
	}
}

func (r *copyRun) checkGaps(root seal.ChunkID) {
	top := snapshot.Folder{Source: r.copier.From, Tree: root}
	lost, err := lostIn(r.t.Context(), top)
	if err != nil {
		r.t.Fatal(err)
	}
	plain := snapshottest.NewMemStore()
	plain.ChunkSize = r.to.ChunkSize
	want, _ := snapshottest.PlainCopy(r.t, top, plain, func(path string) bool { return slices.Contains(lost, path) })
	var found []string
	r.copier.Gaps.Found = func(path string, _ error) { // a folder may turn out to be lost after some of its files
		found = append(slices.DeleteFunc(found, func(inner string) bool { return strings.HasPrefix(inner, path+"/") }), path)
	}
	made, _, _ := r.copy(root, false)
	if made != want || !slices.Equal(found, lost) {
		r.t.Fatalf("the copy is %v without %q; want %v without %q", made, found, want, lost)
	}
	r.commit(root, made)
	r.copier.Earlier.Incomplete = len(lost) > 0
	r.checkReferences(made)
}
