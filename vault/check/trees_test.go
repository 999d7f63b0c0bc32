//go:build slow

package check

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/zeebo/blake3"

	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/datakind"
	"holdfast/vault/index"
	"holdfast/vault/object"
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
	s := &vault.Session{Content: &content.Fetcher{Listed: &content.Listing{Index: index.Mem(ident.PublicKey{}), Held: map[ident.CID]bool{}}}}
	walked, h := trees{}, Health{}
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
			if err := checkTree(t.Context(), s, shelf, snap, walked, &h); err != nil {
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

// losingShelf has lost one tree object.
type losingShelf struct {
	*treeShelf
	lost seal.ChunkID
}

func (s losingShelf) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	if id == s.lost {
		return nil, object.ErrLost
	}
	return s.treeShelf.Tree(ctx, id)
}

// A lost folder hides no later damage, and is named with the newest snapshot that needs it.
func TestDamageIsNamedInEverySnapshotThatSharesIt(t *testing.T) {
	t.Parallel()
	shelf := &treeShelf{map[seal.ChunkID][]byte{}, map[seal.ChunkID]int{}}
	s := &vault.Session{Content: &content.Fetcher{Listed: &content.Listing{Index: index.Mem(ident.PublicKey{}), Held: map[ident.CID]bool{}}}}
	folder := func(name string, tree seal.ChunkID) snapshot.Node {
		return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Tree: tree}
	}
	empty := func(name string) snapshot.Node { return snapshot.Node{Name: []byte(name), Type: snapshot.File} }
	lost, whole := shelf.keep(t, empty("lost")), shelf.keep(t, empty("whole"))
	file := snapshot.Node{Name: []byte("b"), Type: snapshot.File, Size: 1, Content: snapshot.AppendRow(nil, snapshot.Row{Length: 1})}
	shared := shelf.keep(t, folder("a", lost), file, folder("c", whole))
	walked, h := trees{}, Health{Kinds: datakind.NewReport(), short: bucketview.Short{{}: true}, named: map[fileOfLane]int{}}
	var snap catalog.Snapshot
	for i := range 3 {
		snap.Link.CID, snap.Info.Root = ident.SumRaw([]byte{byte(i)}), shelf.keep(t, folder("d", shared), empty(fmt.Sprint("new", i)))
		if err := checkTree(t.Context(), s, losingShelf{shelf, lost}, snap, walked, &h); !errors.Is(err, object.ErrLost) {
			t.Fatal(err)
		}
	}
	want := []datakind.Damage{
		{Kind: datakind.Snapshots, Snapshot: snap.ID(), Snapshots: 3, Name: "/d/a", Lost: true},
		{Kind: datakind.Snapshots, Snapshot: snap.ID(), Snapshots: 3, Name: "/d/b"},
	}
	if !slices.Equal(h.Damaged, want) || shelf.read[whole] > 2 {
		t.Errorf("named %+v, and read a whole folder %d times", h.Damaged, shelf.read[whole])
	}
}

// The quick walk passes no snapshot whose one chunk is unknown, in a segment that is let go, or only in another lane.
func TestOneBadChunkAmongManyIsFound(t *testing.T) {
	t.Parallel()
	own, other := ident.PublicKey{1}, ident.PublicKey{2}
	chunk := func(i int) seal.ChunkID { return blake3.Sum256(fmt.Append(nil, i)) }
	const whole, released, borrowed, unknown = 0, 50, 51, 52
	listed := &content.Listing{Index: index.Mem(own), Held: map[ident.CID]bool{}}
	for i := range unknown {
		segment, lane := ident.SumRaw(fmt.Append(nil, i)), own
		listed.Held[segment] = i != released
		if i == borrowed {
			lane = other
		}
		part := seal.Index{Segments: []seal.IndexSegment{{Segment: segment}}, Chunks: []seal.IndexChunk{{Row: seal.Row{ID: chunk(i), Stored: 1, Plain: 1}}}}
		if err := listed.AddCommit(segment, lane, segment, part); err != nil {
			t.Fatal(err)
		}
	}
	for last, missing := range map[int]int64{whole: 0, released: 1, borrowed: 1, unknown: 1} {
		shelf := &treeShelf{map[seal.ChunkID][]byte{}, map[seal.ChunkID]int{}}
		var files []snapshot.Node
		for i := range released {
			row := snapshot.Row{ID: chunk(i), Length: 1}
			if i == released/2 {
				row.ID = chunk(last)
			}
			files = append(files, snapshot.Node{Name: fmt.Appendf(nil, "%02d", i), Type: snapshot.File, Size: 1, Content: snapshot.AppendRow(nil, row)})
		}
		snap := catalog.Snapshot{Info: snapshot.Snapshot{Root: shelf.keep(t, files...)}}
		snap.Link.Entry.Lane = own
		s, h := &vault.Session{Content: &content.Fetcher{Listed: listed}}, Health{Kinds: datakind.NewReport(), named: map[fileOfLane]int{}}
		if err := checkTree(t.Context(), s, shelf, snap, trees{}, &h); err != nil || h.Missing != missing || h.Chunks != released {
			t.Errorf("with chunk %d, %d of %d chunks are missing: %v", last, h.Missing, h.Chunks, err)
		}
	}
}
