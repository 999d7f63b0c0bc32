package vault

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/vault/datakind"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/segments"
	"holdfast/vault/snapshot"
)

// checkTrees lists the chunks of every commit that is held, lane by lane and oldest first, walks each
// snapshot when its turn has come, and looks up every chunk of every file. What a snapshot
// needs stands before it in its lane or comes with it, and the metadata segment that lists its
// chunks has its new tree objects, too: so each is fetched once.
func (s *Session) checkTrees(ctx context.Context, h *Health) error {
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
		if !s.History.Revoked[snap.Link.Entry.Lane] {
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
	var missing error
	for _, lane := range s.DeviceLanes() {
		absent, err := s.checkLaneTrees(ctx, v, lane, open, h)
		if err != nil {
			return fmt.Errorf("list chunks: %w", err)
		}
		missing = errors.Join(missing, absent)
	}
	if missing != nil {
		s.Warn("part of the index is out of reach: %v", missing)
	}
	return nil
}

func (s *Session) checkLaneTrees(ctx context.Context, v *object.Reader, lane ident.PublicKey, open map[ident.CID]catalog.Snapshot, h *Health) (missing, err error) {
	links, err := segments.Held(ctx, s.Replica, lane, s.History.Height(lane))
	if err != nil {
		return nil, err
	}
	s.FetchBodies(ctx, links)
	p := content.Parts{Fetcher: s.Content, To: s.Content.Listed.Index, Reader: v, Entries: content.SnapshotsOf(links)}
	walked := trees{}
	for i, e := range p.Entries {
		absent, err := p.Take(ctx, i)
		if err != nil {
			return missing, err
		}
		missing = errors.Join(missing, absent)
		snap, ok := open[e.CID]
		if !ok || !e.IsSnapshot() {
			continue
		}
		err = s.checkTree(ctx, v, snap, walked, h)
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

func (s *Session) checkTree(ctx context.Context, v snapshot.Source, snap catalog.Snapshot, walked trees, h *Health) (err error) {
	var begun []seal.ChunkID
	damage := namer{session: s, health: h, snap: snap}
	first := func(id seal.ChunkID) bool {
		if walked[id] {
			return false
		}
		walked[id], begun = true, append(begun, id)
		return true
	}
	defer func() {
		if err != nil { // some were not walked to their end
			damage.nameTree(ctx, err)
			for _, id := range begun {
				delete(walked, id)
			}
		}
	}()
	if !first(snap.Info.Root) {
		return nil
	}
	return snapshot.Walk(ctx, v, snap.Info.Root, "/", func(path string, n *snapshot.Node) error {
		if n.Type == snapshot.Dir {
			if !first(n.Tree) {
				return snapshot.SkipDir
			}
			return nil
		}
		var worst error
		err := snapshot.Rows(ctx, v, n.WithLists(first), func(rows []byte) error {
			return s.lookUp(ctx, v, rows, snap.Link.Entry.Lane, h, &worst)
		})
		if worst != nil {
			damage.name(ctx, path, worst)
		}
		return err
	})
}

// lookUp counts the chunks that a lane's files need and that are in none of its segments which
// the ledger names and nobody has let go of. Worst gets the reason why one of them cannot be read.
func (s *Session) lookUp(ctx context.Context, v snapshot.Source, rows []byte, lane ident.PublicKey, h *Health, worst *error) error {
	for row := range slices.Chunk(rows, snapshot.RowSize) {
		places, err := s.Content.Listed.Places(seal.KindData, snapshot.RowAt(row, 0).ID)
		if err != nil {
			return err
		}
		h.Chunks++
		// SPEC: a writer deduplicates only against chunks that its own lane introduced
		if !slices.ContainsFunc(places, func(p index.Place) bool { return p.Lane == lane && s.Content.Listed.Held[p.Segment] }) {
			h.Missing++
		}
		if err := h.tryShort(ctx, v, row, places); err != nil && !errors.Is(*worst, object.ErrLost) {
			*worst = err
		}
	}
	return nil
}
