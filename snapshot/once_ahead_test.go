package snapshot_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"holdfast/internal/dev/seeded"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// watchedSource counts the reads of tree objects, and asks a function before each.
type watchedSource struct {
	snapshot.Source
	before  func(context.Context, seal.ChunkID) error
	running atomic.Int64
}

func (s *watchedSource) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	s.running.Add(1)
	defer s.running.Add(-1)
	if err := s.before(ctx, id); err != nil {
		return nil, err
	}
	return s.Source.Tree(ctx, id)
}

func listingPaths(room int, readsAhead bool) snapshot.Fold[[]string] {
	return snapshot.Fold[[]string]{
		Once: snapshot.NewOnce[[]string](room), Setting: func(path string) string { return path }, ReadsAhead: readsAhead,
		Join: func(sum *[]string, more []string) { *sum = append(*sum, more...) },
		Node: func(sum *[]string, path string, _ *snapshot.Node) error {
			*sum = append(*sum, path)
			return nil
		},
	}
}

// Invariant: whichever objects fail, a walk that reads ahead has the result and the error of one that does not, and
// no read outlasts it.
func TestReadingAheadChangesNoResult(t *testing.T) {
	rng := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for round := range 6 {
		m := snapshottest.NewMemStore()
		plain, ahead := listingPaths(rooms[round%3], false), listingPaths(rooms[round%3], true)
		for night, root := range snapshottest.Nights(t, m, rng, 6) {
			lost, share := byte(rng.Uint32()), byte(rng.IntN(3)*8)
			src := &watchedSource{Source: m.Source(), before: func(_ context.Context, id seal.ChunkID) error {
				if id[0]^lost < share {
					return errGone
				}
				return nil
			}}
			top := snapshot.Folder{Source: src, Tree: root}
			want, wantErr := plain.Run(t.Context(), top, snapshot.MaxCopied)
			got, err := ahead.Run(t.Context(), top, snapshot.MaxCopied)
			if running := src.running.Load(); running > 0 {
				t.Fatalf("round %d, night %d: %d reads go on", round, night, running)
			}
			if !slices.Equal(got, want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
				t.Fatalf("round %d, night %d: %d paths and %v, want %d and %v", round, night, len(got), err, len(want), wantErr)
			}
		}
	}
}

// A source that hangs is asked for a few folders at once. The end of the context ends all those reads.
func TestReadingAheadIsBounded(t *testing.T) {
	m := snapshottest.NewMemStore()
	var folders []snapshot.Node
	for i := range 50 {
		name := fmt.Sprintf("%02d", i)
		folders = append(folders, folderNode(name, m.PutTree(t, m.PutFile(t, name, nil))))
	}
	root := m.PutTree(t, folders...)
	synctest.Test(t, func(t *testing.T) {
		src := &watchedSource{Source: m.Source(), before: func(ctx context.Context, id seal.ChunkID) error {
			if id != root {
				<-ctx.Done()
			}
			return ctx.Err()
		}}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() {
			_, err := listingPaths(rooms[2], true).Run(ctx, snapshot.Folder{Source: src, Tree: root}, snapshot.MaxCopied)
			ended <- err
		}()
		synctest.Wait()
		if running := src.running.Load(); running < 2 || running > 5 {
			t.Errorf("%d folders are read at once", running)
		}
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) || src.running.Load() > 0 {
			t.Errorf("the walk has ended with %v and %d reads", err, src.running.Load())
		}
	})
}
