package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/steps"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/datakind"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/segments"
)

// checkTrees lists the chunks of every commit that is held, lane by lane and oldest first, walks each
// snapshot when its turn has come, and looks up every chunk of every file. What a snapshot
// needs stands before it in its lane or comes with it, and the metadata segment that lists its
// chunks has its new tree objects, too: so each is fetched once.
func checkTrees(ctx context.Context, s *vault.Session, h *Health) error {
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Objects: true, TagRecords: true, Brief: true})
	if err != nil {
		return err
	}
	open := map[ident.CID]catalog.Snapshot{}
	for _, snap := range all {
		if snap.Open {
			open[snap.Link.CID] = snap
			continue
		}
		h.Closed = append(h.Closed, snap)
		if !s.Replica.History.Revoked[snap.Link.Entry.Lane] {
			h.amiss++
		}
	}
	snapshots, objects := catalog.CountKinds(slices.DeleteFunc(all, func(s catalog.Snapshot) bool { return !s.Open || !s.Link.IsSnapshot() }))
	h.Kinds.Handle(datakind.Snapshots, snapshots)
	h.Kinds.Handle(datakind.Objects, objects)
	if len(h.Closed) > 0 {
		h.Kinds.Leave("this machine cannot open them", datakind.Snapshots)
	}
	v := s.Content.Reader(nil)
	defer v.Close()
	h.walk = steps.Begin(ctx, "walk", "item", 0)
	var missing []error
	for _, lane := range s.Replica.DeviceLanes() {
		absent, err := checkLaneTrees(ctx, s, v, lane, open, h)
		if err != nil {
			h.walk.End()
			return fmt.Errorf("list chunks: %w", err)
		}
		missing = append(missing, absent...)
	}
	if h.walk.End(); len(missing) > 0 {
		s.Replica.Warn("part of the index is out of reach%s", s.Replica.Options.Terms.Of(fmt.Sprintf(": %v", errors.Join(missing...)), ""))
	}
	return nil
}

func checkLaneTrees(ctx context.Context, s *vault.Session, v *object.Reader, lane ident.PublicKey, open map[ident.CID]catalog.Snapshot, h *Health) (missing []error, err error) {
	links, err := segments.Held(ctx, s.Replica, lane, s.Replica.History.Height(lane))
	if err != nil {
		return nil, err
	}
	s.Replica.FetchBodies(ctx, links)
	p := content.Parts{Fetcher: s.Content, To: s.Content.Listed.Index, Reader: v, Entries: content.SnapshotsOf(links)}
	walked := trees{}
	h.isIndexAway = false
	for i, e := range p.Entries {
		absent, err := p.Take(ctx, i)
		if err != nil {
			return missing, err
		}
		if h.walk.Add(1); absent != nil {
			missing = append(missing, absent)
			h.isIndexAway = h.isIndexAway || errors.Is(absent, object.ErrOutOfReach)
		}
		snap, ok := open[e.CID]
		if !ok || !e.IsSnapshot() {
			continue
		}
		err = checkTree(ctx, s, v, snap, walked, h)
		if ctx.Err() != nil {
			return missing, err
		}
		if err != nil && len(h.Broken) < maxListed {
			h.Broken = append(h.Broken, fmt.Sprintf("%.8s: %v", snap.ID(), err))
		}
		h.Snapshots++
	}
	return missing, nil
}

// trees are the tree objects of a lane whose chunks were all looked up. Each is walked once:
// snapshots share most of them, and a hostile writer could name a few so often in each other
// that a walk never ends.
type trees map[seal.ChunkID]bool

// treeWalk is the check of one snapshot.
type treeWalk struct {
	namer
	source snapshot.Source
	walked trees

	begun  []seal.ChunkID // the tree objects that no earlier snapshot has
	above  []seal.ChunkID // the folders from the root to the present path
	broken error          // why the first lost folder or list cannot be read
	again  trees          // those that lead to damage; the next snapshot walks them too, so that it is named as well
}

func checkTree(ctx context.Context, s *vault.Session, v snapshot.Source, snap catalog.Snapshot, walked trees, h *Health) error {
	if len(h.short) == 0 && isWhole(ctx, s, v, snap, walked, h) {
		return nil
	}
	w := treeWalk{namer: namer{session: s, health: h, snap: snap}, source: v, walked: walked, again: trees{}}
	if w.above = []seal.ChunkID{snap.Info.Root}; !w.first(snap.Info.Root) {
		return nil
	}
	err := snapshot.Walk(ctx, v, snap.Info.Root, "/", func(path string, n *snapshot.Node) error { return w.visit(ctx, path, n) })
	if err != nil { // some were not walked to their end
		w.nameTree(ctx, err)
		w.walkAgain(w.begun)
	}
	for id := range w.again {
		delete(walked, id)
	}
	return cmp.Or(err, w.broken)
}

func (w *treeWalk) first(id seal.ChunkID) bool {
	if w.walked[id] {
		return false
	}
	w.walked[id], w.begun = true, append(w.begun, id)
	return true
}

func (w *treeWalk) walkAgain(ids []seal.ChunkID) {
	for _, id := range ids {
		w.again[id] = true
	}
}

// visit names a damaged path and goes on. Only a folder or list that is out of reach ends the walk: the next would take as long.
func (w *treeWalk) visit(ctx context.Context, path string, n *snapshot.Node) (next error) {
	w.above = w.above[:min(len(w.above), strings.Count(path, "/"))]
	before := len(w.begun)
	var data, list error
	if n.Type != snapshot.Dir {
		list = snapshot.Rows(ctx, w.source, n.WithLists(w.first), func(rows []byte) error {
			return lookUp(ctx, w.session, w.source, rows, w.snap.Link.Entry.Lane, w.health, &data)
		})
	} else if w.above = append(w.above, n.Tree); !w.first(n.Tree) {
		return snapshot.SkipDir
	} else if len(w.health.short) > 0 {
		if _, list = w.source.Tree(ctx, n.Tree); list != nil {
			next = snapshot.SkipDir
		}
	}
	if list != nil && !errors.Is(list, object.ErrLost) {
		return fmt.Errorf("walk %q: %w", path, list)
	}
	if list != nil {
		w.broken = cmp.Or(w.broken, fmt.Errorf("walk %q: %w", path, list))
	}
	if failure := cmp.Or(list, data); failure != nil {
		w.name(ctx, path, failure)
		w.walkAgain(slices.Concat(w.above, w.begun[before:]))
	}
	return next
}

// lookUp counts the chunks that a lane's files need and that are in none of its segments which
// the ledger names and has not released. Worst gets the reason why one of them cannot be read.
func lookUp(ctx context.Context, s *vault.Session, v snapshot.Source, rows []byte, lane ident.PublicKey, h *Health, worst *error) error {
	count := int64(len(rows) / snapshot.RowSize)
	h.Chunks += count
	h.walk.Add(count)
	for row := range doubtfulRows(s, rows, lane, h) {
		places, err := s.Content.Listed.Places(seal.KindData, snapshot.RowAt(row, 0).ID)
		if err != nil {
			return err
		}
		// SPEC: a writer deduplicates only against chunks that its own lane lists
		if !slices.ContainsFunc(places, func(p index.Place) bool { return p.Lane == lane && s.Content.Listed.Held[p.Segment] }) {
			h.Missing++
		}
		if err := h.tryShort(ctx, v, row, places); err != nil && !errors.Is(*worst, object.ErrLost) {
			*worst = err
		}
	}
	return nil
}

// lookedUpAtOnce is how many chunks share one look at the index.
const lookedUpAtOnce = 256

// doubtfulRows leaves out the chunks whose newest place in a lane is in a segment that is held and has enough shards.
// That is quicker than asking for all places of each. A failing index leaves out none.
func doubtfulRows(s *vault.Session, rows []byte, lane ident.PublicKey, h *Health) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for some := range slices.Chunk(rows, lookedUpAtOnce*snapshot.RowSize) {
			ids := make([]seal.ChunkID, len(some)/snapshot.RowSize)
			for i := range ids {
				ids[i] = snapshot.RowAt(some, i).ID
			}
			for i, p := range s.Content.Listed.Index.OwnAll(seal.KindData, ids, lane) {
				_, isShort := h.short[p.Segment]
				isSound := s.Content.Listed.Held[p.Segment] && !isShort
				if !isSound && !yield(some[i*snapshot.RowSize:][:snapshot.RowSize]) {
					return
				}
			}
		}
	}
}
