package vault

import (
	"context"
	"fmt"
	"testing"

	"github.com/zeebo/blake3"

	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/vault/datakind"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/index"
	"holdfast/vault/snapshot"
)

// treeShelf keeps tree objects, and counts how often each is read.
type treeShelf struct {
	objects map[seal.ChunkID][]byte
	read    map[seal.ChunkID]int
}

func (s *treeShelf) Tree(_ context.Context, id seal.ChunkID) ([]byte, error) {
	s.read[id]++
	return s.objects[id], nil
}

func (s *treeShelf) Chunks(context.Context, []byte, func(int, []byte) error) error { return nil }

func (s *treeShelf) Expect(seal.ChunkID) {}

// keep stores a directory.
func (s *treeShelf) keep(t *testing.T, nodes ...snapshot.Node) seal.ChunkID {
	t.Helper()
	p, err := wire.Encode(struct {
		V     int             `cbor:"v"`
		Nodes []snapshot.Node `cbor:"nodes"`
	}{1, nodes})
	if err != nil {
		t.Fatal(err)
	}
	id := seal.ChunkID(blake3.Sum256(p))
	s.objects[id] = p
	return id
}

// A check costs what is different in the snapshots, and not their number times their files:
// each tree object is read once.
func TestEachTreeIsWalkedOnce(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	const snapshots, folders = 40, 30
	shelf := &treeShelf{map[seal.ChunkID][]byte{}, map[seal.ChunkID]int{}}
	s := &Session{Content: &content.Fetcher{Listed: &content.Listing{Index: index.Mem(ident.PublicKey{}), Held: map[ident.CID]bool{}}}}
	walked, h := trees{}, Health{Kinds: datakind.NewReport()}
	file := func(name string) snapshot.Node { return snapshot.Node{Name: []byte(name), Type: snapshot.File} }
	top := make([]snapshot.Node, folders)
	for i := range top {
		inner := shelf.keep(t, file(fmt.Sprint("inner ", i)))
		tree := shelf.keep(t, file(fmt.Sprint(i)), snapshot.Node{Name: []byte("d"), Type: snapshot.Dir, Tree: inner})
		top[i] = snapshot.Node{Name: fmt.Appendf(nil, "%02d", i), Type: snapshot.Dir, Tree: tree}
	}
	for n := range snapshots {
		top[n%folders].Tree = shelf.keep(t, file(fmt.Sprint("new ", n)))
		snap := catalog.Snapshot{Info: snapshot.Snapshot{Root: shelf.keep(t, top...)}}
		for range 2 { // one that is there twice costs nothing
			if err := s.checkTree(t.Context(), shelf, snap, walked, &h); err != nil {
				t.Fatal(err)
			}
		}
	}
	for id, times := range shelf.read {
		if times != 1 {
			t.Errorf("tree %v was read %d times", id, times)
		}
	}
	if want := snapshots*2 + 2*folders - 2; len(shelf.read) != want { // the first folder was replaced before
		t.Errorf("%d of %d trees were read", len(shelf.read), want)
	}
}
