package offline

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// Seeker is a Source for a small part of one snapshot. It looks for each chunk in the commits that are likely to have
// it, and reads little of their metadata. Its guesses only save traffic: a Source reads all index parts for what it
// has not found. It is safe for concurrent use, and the caller closes it.
type Seeker struct {
	*Source
	snap    catalog.Snapshot
	commits func() []*entry // that the snapshot refers to, oldest first

	mu      sync.Mutex     // held during a search
	path    string         // that was entered last
	holder  ident.CID      // the segment that has the last folder on that path; zero for the snapshot's own
	entered *snapshot.Node // the last node on that path; nil for the root
}

// maxSought is how many chunks are sought. For more, the index parts are read whole.
const maxSought = 1 << 16

// Seek is Read for a small part of a snapshot.
func (v *Vault) Seek(snap catalog.Snapshot, count *object.Counters) *Seeker {
	return &Seeker{Source: v.ReadSnapshot(snap, count), snap: snap, commits: sync.OnceValue(func() []*entry { return v.commitsOf(snap) })}
}

// Enter reads the folders on the way to a path, and returns the last one that is there. Chunks are then sought from there.
func (s *Seeker) Enter(ctx context.Context, at string) (folder string) {
	folder, at = "/", path.Clean("/"+at)
	tree := s.snap.Info.Root
	for name := range strings.FieldsFuncSeq(at, func(r rune) bool { return r == '/' }) {
		n, err := snapshot.Find(ctx, s, tree, name)
		if err != nil {
			break
		}
		holder, _ := s.place(seal.KindTree, tree)
		s.mu.Lock()
		s.path, s.holder, s.entered = path.Join(folder, name), holder.Segment, n
		s.mu.Unlock()
		if n.Type != snapshot.Dir {
			break
		}
		folder, tree = path.Join(folder, name), n.Tree
	}
	return folder
}

// AddNeeds is Vault.AddNeeds.
func (s *Seeker) AddNeeds(ctx context.Context, needs *Needs, sub string) {
	s.Enter(ctx, sub)
	var ids []seal.ChunkID
	changes := map[int64]bool{}
	needs.walk(ctx, s, s.snap, sub, func(file *snapshot.Node, id seal.ChunkID) {
		if len(ids) > maxSought {
			s.prefer.addChunk(needs, id)
			return
		}
		ids = append(ids, id)
		for _, second := range changesOf(file) {
			changes[second] = true
		}
	})
	if len(ids) <= maxSought {
		s.seek(ctx, seal.KindData, ids, slices.Collect(maps.Keys(changes)))
	}
	for i := 0; i < len(ids) && ctx.Err() == nil; i++ {
		s.prefer.addChunk(needs, ids[i])
	}
}

// changesOf returns the seconds at which a node came to its place, and got its content. The next backup has probably stored it.
func changesOf(n *snapshot.Node) []int64 {
	if n == nil {
		return nil
	}
	return []int64{max(n.CTime[0], n.MTime[0]), n.MTime[0]}
}

// Tree implements snapshot.Source.
func (s *Seeker) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	s.seek(ctx, seal.KindTree, []seal.ChunkID{id}, nil)
	return s.Source.Tree(ctx, id)
}

// Chunks implements snapshot.Source.
func (s *Seeker) Chunks(ctx context.Context, rows []byte, f func(i int, plain []byte) error) error {
	var ids []seal.ChunkID
	for row := range slices.Chunk(rows[:len(rows)-len(rows)%snapshot.RowSize], snapshot.RowSize) {
		ids = append(ids, snapshot.RowAt(row, 0).ID)
	}
	s.seek(ctx, seal.KindData, ids, nil)
	return s.Source.Chunks(ctx, rows, f)
}

// place returns a known place of a chunk that is worth reading.
func (s *Seeker) place(kind seal.Kind, id seal.ChunkID) (_ index.Place, isKnown bool) {
	places, _ := s.v.chunks.x.Places(kind, id) // the read reports a failing index
	i := slices.IndexFunc(places, func(p index.Place) bool { return s.counts(kind, p.Segment) })
	if i < 0 {
		return index.Place{}, false
	}
	return places[i], true
}

// counts reports whether the snapshot may take a chunk from a segment.
func (s *Seeker) counts(kind seal.Kind, segment ident.CID) bool {
	if kind == seal.KindData && !s.prefer.refersTo(segment) {
		return false
	}
	return !s.v.released[tagOf(segment)] || s.v.Describe(s.snap).Released
}

// seek adds places of some chunks to the index. Changes are the seconds at which they were probably made.
func (s *Seeker) seek(ctx context.Context, kind seal.Kind, ids []seal.ChunkID, changes []int64) {
	isKnown := func(id seal.ChunkID) bool { _, isKnown := s.place(kind, id); return isKnown }
	if ids = slices.DeleteFunc(slices.Clone(ids), isKnown); len(ids) == 0 || s.v.chunks.hasAllParts() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	order := searchOrder(s.commits(), s.v.introducer(s.holder), append(changesOf(s.entered), changes...))
	if kind == seal.KindTree {
		order = slices.DeleteFunc(order, s.v.chunks.hasFolders)
		search(ctx, order, func() bool { return isKnown(ids[0]) }, func(e *entry) { s.readFolders(ctx, e) })
		return
	}
	w := &wantedData{ids: map[seal.ChunkID]bool{}}
	for _, id := range ids {
		w.ids[id] = true
	}
	search(ctx, order, w.isDone, func(e *entry) { s.readData(ctx, e, w) })
}
