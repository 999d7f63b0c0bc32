package snapshot_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func counting(room int, visits *int) snapshot.Fold[int64] {
	return snapshot.Fold[int64]{
		Once: snapshot.NewOnce[int64](room), Join: func(sum *int64, more int64) { *sum += more },
		Node: func(sum *int64, _ string, n *snapshot.Node) error {
			*visits++
			*sum += 1 + n.Size
			return nil
		},
	}
}

func TestFoldsEqualPlainWalks(t *testing.T) {
	for seed := range 12 {
		m := snapshottest.NewMemStore()
		sizes := counting(rooms[seed%3], new(int))
		paths := snapshot.Fold[[]string]{
			Once: snapshot.NewOnce[[]string](rooms[seed%3]), Setting: func(path string) string { return path },
			Join: func(sum *[]string, more []string) { *sum = append(*sum, more...) },
			Node: func(sum *[]string, path string, _ *snapshot.Node) error {
				*sum = append(*sum, path)
				return nil
			},
		}
		for night, root := range snapshottest.Nights(t, m, rand.New(rand.NewPCG(uint64(seed), 2)), 8) {
			var wantPaths []string
			var wantSize int64
			err := snapshot.Walk(t.Context(), m.Source(), root, "/", func(path string, n *snapshot.Node) error {
				wantPaths, wantSize = append(wantPaths, path), wantSize+1+n.Size
				return nil
			})
			top, nodes := snapshot.Folder{Source: m.Source(), Tree: root}, int64(len(wantPaths))
			size, sizeErr := sizes.Run(t.Context(), top, nodes)
			got, pathErr := paths.Run(t.Context(), top, nodes)
			if err = errors.Join(err, sizeErr, pathErr); err != nil || size != wantSize || !slices.Equal(got, wantPaths) {
				t.Fatalf("seed %d, night %d: %d bytes in %d paths, want %d in %d: %v", seed, night, size, len(got), wantSize, nodes, err)
			}
			if _, err := sizes.Run(t.Context(), top, nodes-1); !errors.Is(err, snapshot.ErrManyNodes) {
				t.Fatalf("seed %d, night %d: one node too many: %v", seed, night, err)
			}
		}
	}
}

func folderNode(name string, tree seal.ChunkID) snapshot.Node {
	return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Tree: tree}
}

func TestRememberedPartsAreRefusedInAWrongPlace(t *testing.T) {
	m, f := snapshottest.NewMemStore(), counting(rooms[2], new(int))
	run := func(root seal.ChunkID) error {
		_, err := f.Run(t.Context(), snapshot.Folder{Source: m.Source(), Tree: root}, snapshot.MaxCopied)
		return err
	}
	inParts := func(names ...string) seal.ChunkID {
		var ids []seal.ChunkID
		for _, name := range names {
			ids = append(ids, m.PutTree(t, m.PutFile(t, name, nil)))
		}
		id, _ := m.Tree(t.Context(), wire.MustEncode(snapshottest.PartsObject(1, ids)))
		return id
	}
	deep := m.PutTree(t)
	for range snapshot.MaxDepth {
		deep = m.PutTree(t, folderNode("a", deep))
	}
	if err := errors.Join(run(deep), run(inParts("a", "b", "c", "d"))); err != nil {
		t.Fatal(err)
	}
	for what, root := range map[string]seal.ChunkID{"too deep": m.PutTree(t, folderNode("a", deep)), "out of order": inParts("a", "c", "b", "d")} {
		if err := run(root); !errors.Is(err, snapshot.ErrTree) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// The memory has room for a tenth of the folders.
func TestATreeThatDoesNotFitStillCostsWhatDiffers(t *testing.T) {
	const large, small, files = 10, 110, 10
	m, visits := snapshottest.NewMemStore(), 0
	var top []snapshot.Node
	for i := range large {
		var folders []snapshot.Node
		for k := range small {
			var nodes []snapshot.Node
			for n := range files {
				nodes = append(nodes, m.PutFile(t, fmt.Sprint(i, k, n), nil))
			}
			folders = append(folders, folderNode(fmt.Sprintf("%03d", k), m.PutTree(t, nodes...)))
		}
		top = append(top, folderNode(fmt.Sprint(i), m.PutTree(t, folders...)))
	}
	f := counting(large*small*32, &visits)
	for night := range 2 {
		visits = 0
		root := m.PutTree(t, append(top, m.PutFile(t, fmt.Sprint("night ", night), nil))...)
		if _, err := f.Run(t.Context(), snapshot.Folder{Source: m.Source(), Tree: root}, snapshot.MaxCopied); err != nil {
			t.Fatal(err)
		}
	}
	if visits != large+1 {
		t.Errorf("%d nodes were visited in the second night", visits)
	}
}

func TestAMemoStaysInItsRoom(t *testing.T) {
	m := snapshot.Memo[int, int]{Room: 100 << 10}
	for i := range 10000 {
		m.Put(i%5000, i, 1<<10, int64(i))
	}
	if last, _ := m.Get(4999); m.Len() > 100 || last != 9999 {
		t.Errorf("%d entries, the last of which is %d", m.Len(), last)
	}
}

func TestAMemoDropsWhatWasNotUsedLately(t *testing.T) {
	const bulk = 10 << 10
	m := snapshot.Memo[string, int]{Room: 4*bulk + bulk/2}
	m.Put("dear", 0, bulk, 1<<20)
	m.Put("read", 1, bulk, 0)
	m.Put("replaced", 2, bulk, 1<<20)
	m.Put("unused", 3, bulk, 0)
	m.Put("replaced", 4, bulk, 0)
	m.Get("read")
	m.Put("new", 5, bulk, 0)
	if _, isKept := m.Get("unused"); isKept {
		t.Error("the entry that was not used is kept")
	}
	for key, want := range map[string]int{"dear": 0, "read": 1, "replaced": 4, "new": 5} {
		if got, isKept := m.Get(key); !isKept || got != want {
			t.Errorf("%s is %d, kept: %v; want %d", key, got, isKept, want)
		}
	}
}
