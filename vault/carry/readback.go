package carry

import (
	"context"
	"fmt"
	"slices"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/pieces"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
)

// readBackRows are of several files, so that small ones are fetched together.
const readBackRows = 4096

// ReadBack fetches and verifies every file of some snapshots, and returns how many bytes that took. Those up to a
// height were read before: what a later one shares with the last of them is not fetched again. All are of one lane.
func ReadBack(ctx context.Context, s *vault.Session, copies []history.Link, readBefore int64) (int64, error) {
	copies = slices.SortedFunc(slices.Values(copies), func(a, b history.Link) int { return int(a.Entry.Height - b.Entry.Height) })
	known, grown := map[[16]byte]int64{}, map[[16]byte]bool{} // by source
	for _, l := range copies {
		if l.Entry.Height <= readBefore {
			known[l.Entry.Source] = l.Entry.Height
		} else {
			grown[l.Entry.Source] = true
		}
	}
	defer s.Content.ShareSegments()()
	r := readBack{}
	r.seen.Room = 2 * snapshot.UsualRoom()
	for _, l := range copies {
		r.fetches = l.Entry.Height > readBefore
		if !r.fetches && (!grown[l.Entry.Source] || known[l.Entry.Source] != l.Entry.Height) {
			continue
		}
		if err := r.snapshot(ctx, s, l); err != nil {
			return r.bytes, fmt.Errorf("read snapshot %.8s back: %w", l.CID.Hex(), err)
		}
	}
	return r.bytes, nil
}

type readBack struct {
	parts   snapshot.Once[struct{}]
	seen    snapshot.Memo[seal.ChunkID, struct{}] // a chunk that it has dropped is read twice
	fetches bool                                  // or else the chunks are only noted as seen
	rows    []byte
	bytes   int64
}

// isNew notes a chunk, and reports whether it has not been seen.
func (r *readBack) isNew(id seal.ChunkID) bool {
	_, isKnown := r.seen.Get(id)
	if !isKnown {
		r.seen.Put(id, struct{}{}, 0, 1)
	}
	return !isKnown
}

func (r *readBack) snapshot(ctx context.Context, s *vault.Session, l history.Link) error {
	lane := s.Replica.History.Lanes[l.Entry.Lane]
	i, found := slices.BinarySearchFunc(lane, l, func(a, b history.Link) int { return int(a.Entry.Height - b.Entry.Height) })
	if !found || lane[i].CID != l.CID || s.Replica.Releases.IsForgotten(l.CID) {
		return catalog.ErrNoSnapshot
	}
	snap, err := s.Catalog.Open(ctx, lane[i])
	if err != nil {
		return err
	}
	v, err := s.Catalog.Read(ctx, snap, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	_, err = foldView(ctx, v, snapshot.Fold[struct{}]{Once: &r.parts, Node: func(_ *struct{}, _ string, n *snapshot.Node) error {
		return snapshot.Rows(ctx, v, n, func(rows []byte) error { return r.add(ctx, v, rows) })
	}})
	if err != nil {
		return err
	}
	return r.flush(ctx, v)
}

func (r *readBack) add(ctx context.Context, src snapshot.Source, rows []byte) error {
	ctx = snapshot.ForRows(ctx, rows)
	for row := range slices.Chunk(rows, snapshot.RowSize) {
		if r.isNew(snapshot.RowAt(row, 0).ID) && r.fetches {
			r.rows = append(r.rows, row...)
		}
	}
	if len(r.rows) < readBackRows*snapshot.RowSize && !pieces.AreRead(ctx) {
		return ctx.Err()
	}
	return r.flush(ctx, src)
}

func (r *readBack) flush(ctx context.Context, src snapshot.Source) error {
	rows := r.rows
	if r.rows = nil; len(rows) == 0 {
		return nil
	}
	return src.Chunks(ctx, rows, func(_ int, plain []byte) error {
		r.bytes += int64(len(plain))
		return nil
	})
}
