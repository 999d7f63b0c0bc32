package check

import (
	"context"
	"errors"
	"maps"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/steps"
	"holdfast/internal/system/memory"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// mostLookUps bounds the looks at the index that run at once.
const mostLookUps = 4

// wholeWalk is the quick walk of a snapshot. It collects the chunks of many files for one look at the index, so it
// cannot name a damaged file, and stops at the first doubt.
type wholeWalk struct {
	listed *content.Listing
	source snapshot.Source
	lane   ident.PublicKey
	step   *steps.Step

	walked, begun trees            // by earlier snapshots, and by this one
	waiting       [][]seal.ChunkID // for each core, those of one range of IDs: they lie in their own part of the index
	atOnce        int              // in each of those
	chunks        int64
}

// isWhole reports whether a snapshot's new trees can be read, and all their chunks are in held segments of its lane.
// Only then do they count as walked. It is for a vault in which no segment is short.
func isWhole(ctx context.Context, s *vault.Session, v snapshot.Source, snap catalog.Snapshot, walked trees, h *Health) bool {
	cores := min(memory.Cores(), mostLookUps)
	w := wholeWalk{
		listed: s.Content.Listed, source: v, lane: snap.Link.Entry.Lane, step: h.walk,
		walked: walked, begun: trees{}, waiting: make([][]seal.ChunkID, cores), atOnce: index.ManyAtOnce() / cores,
	}
	if !w.first(snap.Info.Root) {
		return true
	}
	err := snapshot.Walk(ctx, v, snap.Info.Root, "/", func(_ string, n *snapshot.Node) error { return w.visit(ctx, n) })
	if err != nil || w.lookUp() != nil {
		return false
	}
	maps.Copy(walked, w.begun)
	h.Chunks += w.chunks
	return true
}

func (w *wholeWalk) first(id seal.ChunkID) bool {
	if w.walked[id] || w.begun[id] {
		return false
	}
	w.begun[id] = true
	return true
}

func (w *wholeWalk) visit(ctx context.Context, n *snapshot.Node) error {
	if n.Type != snapshot.Dir {
		return snapshot.Rows(ctx, w.source, n.WithLists(w.first), w.add)
	}
	if !w.first(n.Tree) {
		return snapshot.SkipDir
	}
	return nil
}

func (w *wholeWalk) add(rows []byte) error {
	for i := range len(rows) / snapshot.RowSize {
		id := snapshot.RowAt(rows, i).ID
		part := int(id[0]) * len(w.waiting) >> 8
		w.waiting[part] = append(w.waiting[part], id)
		if len(w.waiting[part]) < w.atOnce {
			continue
		}
		if err := w.lookUp(); err != nil {
			return err
		}
	}
	w.step.Add(int64(len(rows) / snapshot.RowSize))
	return nil
}

func (w *wholeWalk) lookUp() error {
	failures := fan.Map(w.waiting, len(w.waiting), w.lookUpPart)
	for part, ids := range w.waiting {
		w.waiting[part], w.chunks = ids[:0], w.chunks+int64(len(ids))
	}
	return errors.Join(failures...)
}

func (w *wholeWalk) lookUpPart(ids []seal.ChunkID) error {
	isHeld := func(p index.Place) bool { return p.Lane == w.lane && w.listed.Held[p.Segment] }
	return w.listed.EachPlaces(seal.KindData, ids, func(_ seal.ChunkID, places []index.Place) error {
		if !slices.ContainsFunc(places, isHeld) {
			return object.ErrUnknownChunk
		}
		return nil
	})
}
