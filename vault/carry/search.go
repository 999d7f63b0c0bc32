package carry

import (
	"context"
	"path"
	"slices"

	"github.com/zeebo/blake3"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// mostRemembered bounds the folders that a search keeps in memory.
const mostRemembered = 1 << 20

// visitor is told of a node, and reports whether it is what is looked for.
type visitor func(src snapshot.Source, path string, n *snapshot.Node) (bool, error)

// search asks one question of many snapshots. It holds the folders in which nothing was found, by path and
// tree, and does not enter them again.
type search map[[32]byte]bool

func (clean search) in(ctx context.Context, s *vault.Session, snap catalog.Snapshot, visit visitor) error {
	v, err := s.Catalog.Read(ctx, snap, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	entered := map[[32]byte][32]byte{} // by the hash of the path
	err = walk(ctx, v, snap, func(at string, n *snapshot.Node) error {
		if n.Type == snapshot.Dir {
			key := blake3.Sum256(slices.Concat(n.Tree[:], []byte(at)))
			if clean[key] {
				return snapshot.SkipDir
			}
			if len(clean)+len(entered) < mostRemembered {
				entered[blake3.Sum256([]byte(at))] = key
			}
		}
		found, err := visit(v, at, n)
		for ; found && at != "/"; at = path.Dir(at) {
			delete(entered, blake3.Sum256([]byte(at)))
		}
		return err
	})
	for _, key := range entered {
		clean[key] = err == nil
	}
	return err
}

// uncounted is how many more nodes a tree may have than its snapshot says: a checkpoint's counts are approximate.
const uncounted = 1 << 20

// walk is snapshot.Walk with a bound on the number of nodes.
func walk(ctx context.Context, src snapshot.Source, snap catalog.Snapshot, f func(string, *snapshot.Node) error) error {
	stats := snap.Info.Stats
	left := min(stats.Files+stats.Dirs+stats.Others+uncounted, snapshot.MaxCopied)
	return snapshot.Walk(ctx, src, snap.Info.Root, "/", func(at string, n *snapshot.Node) error {
		if left--; left < 0 {
			return snapshot.ErrManyNodes
		}
		return f(at, n)
	})
}

// Chunks calls f with the tree objects and data chunks of a snapshot, some more than once. It skips the
// folders and chunk lists in entered, and adds those that it enters.
func Chunks(ctx context.Context, v *catalog.View, entered map[seal.ChunkID]bool, f func(seal.Kind, seal.ChunkID) error) error {
	src := checkedTrees{v, f}
	enter := func(id seal.ChunkID) bool {
		isNew := !entered[id]
		if isNew && len(entered) < mostRemembered {
			entered[id] = true
		}
		return isNew
	}
	return walk(ctx, src, v.Snapshot, func(_ string, n *snapshot.Node) error {
		if n.Type == snapshot.Dir && !enter(n.Tree) {
			return snapshot.SkipDir
		}
		n = n.WithLists(enter)
		return eachChunk(ctx, src, n, func(id seal.ChunkID) error { return f(seal.KindData, id) })
	})
}

// eachChunk calls f with the data chunks of a node. A chunk list that repeats is read once.
func eachChunk(ctx context.Context, src snapshot.Source, n *snapshot.Node, f func(seal.ChunkID) error) error {
	seen := map[seal.ChunkID]int{}
	n = n.WithLists(func(id seal.ChunkID) bool { seen[id]++; return seen[id] == 1 })
	return snapshot.Rows(ctx, src, n, func(rows []byte) error {
		for row := range slices.Chunk(rows, snapshot.RowSize) {
			if err := f(snapshot.RowAt(row, 0).ID); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
}
