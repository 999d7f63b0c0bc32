package bucket

import (
	"context"
	"io"
	"math"
	"slices"

	"holdfast/bucket/table"
)

// Stage prepares a copy of the range. It writes the range to w, for its digests,
// and adds to edges the pieces of the at most two chunks that the range cuts.
func (s Span) Stage(ctx context.Context, r table.Reader, edges table.Upload, w io.Writer) error {
	return s.each(ctx, r, s.length, func(piece []byte, whole bool) error {
		if !whole {
			if err := edges.Add(ctx, piece); err != nil {
				return err
			}
		}
		_, err := w.Write(piece)
		return err
	})
}

// Copy returns the chunks of the range for another row of this transaction, or ErrChanged if the version has gone.
// Edges is what Stage has filled. It may be nil if the range is the whole object.
func (s Span) Copy(tx table.Tx, edges table.Upload) ([]table.Chunk, error) {
	b, o, err := s.object.again(tx)
	if err != nil {
		return nil, err
	}
	s.object = o
	if err := s.load(b, math.MaxInt); err != nil {
		return nil, err
	}
	var cut []table.Chunk
	if edges != nil {
		cut = tx.Chunks(edges)
	}
	chunks, at := slices.Clone(s.chunks), -s.skip
	for i, c := range s.chunks {
		if at < 0 || at+int64(c.Size) > s.length {
			if len(cut) == 0 {
				return nil, ErrChanged
			}
			chunks[i], cut = cut[0], cut[1:]
		}
		at += int64(c.Size)
	}
	if len(cut) != 0 || sizeOf(chunks) != s.length {
		return nil, ErrChanged
	}
	return chunks, nil
}
