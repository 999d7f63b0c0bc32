package backuprun

import (
	"context"
	"sync"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/pieces"
	"holdfast/vault/catalog"
	"holdfast/vault/index"
)

// lookedUp answers for the files of an earlier snapshot. It looks up the chunks of
// many files at once, as they come into sight; what it has not kept it looks up when
// it is asked. It is for one goroutine, but for nodes.
type lookedUp struct {
	dedup    *dedup
	source   snapshot.Source
	previous *archiver.Previous
	own      *index.OwnChunks
	sums     *contentSums

	lookups  sync.Mutex
	segments map[seal.ChunkID]*index.Place // of data chunks; nil: not stored
}

func (d *dedup) newLookedUp(src snapshot.Source, snap snapshot.Snapshot, own *index.OwnChunks, sums *contentSums) *lookedUp {
	l := &lookedUp{dedup: d, source: src, own: own, sums: sums, previous: archiver.NewPrevious(src, snap.Root, snap.Span())}
	l.previous.Ahead, l.previous.Partly = l.nodes, snap.Stats.Attributes > 0
	return l
}

// ownChunksFor prepares as many look-ups as these snapshots are likely to need.
func (d *dedup) ownChunksFor(earlier []catalog.Snapshot) *index.OwnChunks {
	const usualChunk = 1 << 20
	var chunks int64
	for _, snap := range earlier {
		chunks = max(chunks, snap.Info.Stats.Files, snap.Info.Stats.Bytes/usualChunk)
	}
	return d.index().OwnChunks(d.Device(), chunks)
}

// unchangedSince finds a file's content in the first of several earlier snapshots
// that has it, unchanged and stored.
func unchangedSince(earlier ...*lookedUp) func(context.Context, string, *snapshot.Node) (*snapshot.Node, bool) {
	return func(ctx context.Context, path string, n *snapshot.Node) (*snapshot.Node, bool) {
		for _, l := range earlier {
			if old, same := l.previous.Unchanged(ctx, path, n); same && l.allKnown(ctx, old) {
				return old, true
			}
		}
		return nil, false
	}
}

// maxLookedUp bounds the chunks that are kept.
const maxLookedUp = 1 << 14

// nodes looks up what a part of a directory refers to.
func (l *lookedUp) nodes(nodes []snapshot.Node) {
	ids := make([]seal.ChunkID, 0, len(nodes))
	for i := range nodes {
		for rows := nodes[i].Content; len(rows) > 0 && len(ids) < maxLookedUp; rows = rows[snapshot.RowSize:] {
			ids = append(ids, snapshot.RowAt(rows, 0).ID)
		}
	}
	places := l.own.Find(ids)
	l.lookups.Lock()
	defer l.lookups.Unlock()
	if len(l.segments)+len(ids) > maxLookedUp || l.segments == nil {
		l.segments = make(map[seal.ChunkID]*index.Place, len(ids))
	}
	for i, p := range places {
		l.segments[ids[i]] = p
	}
}

// has reports whether a data chunk is stored, and counts its segment as used.
func (l *lookedUp) has(id seal.ChunkID) bool {
	l.lookups.Lock()
	place, ok := l.segments[id]
	l.lookups.Unlock()
	if !ok {
		place = l.own.Find([]seal.ChunkID{id})[0]
	}
	isStored := place != nil && l.dedup.keepsListed(*place) && l.dedup.stored.use(place.Segment)
	return isStored || l.dedup.known(seal.KindData, id)
}

// allKnown reports whether everything that a file's node refers to is stored already,
// and counts the segments as used: its chunks, and the chunk lists of a large one.
func (l *lookedUp) allKnown(ctx context.Context, n *snapshot.Node) bool {
	for _, id := range n.Lists() {
		if !l.dedup.known(seal.KindTree, id) {
			return false
		}
	}
	known := true
	err := snapshot.Rows(ctx, l.source, n, func(rows []byte) error {
		if len(n.List) > 0 {
			l.sums.note(n, rows)
			l.nodes([]snapshot.Node{{Content: rows[:min(len(rows), maxLookedUp*snapshot.RowSize)]}})
		}
		hasPieces := pieces.AreRead(snapshot.ForRows(ctx, rows))
		for i := range len(rows) / snapshot.RowSize {
			row := snapshot.RowAt(rows, i)
			known = known && l.has(row.ID)
			if known && hasPieces {
				l.dedup.splitter.CountUnchanged(row.ID, row.Length)
			}
		}
		return nil
	})
	return err == nil && known
}
