package restorer

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/pieces"
)

// salvage reads all of one file that can be read. A chunk that the source cannot give is taken from
// a copy of the file that has it at the same offset, so that a later run never loses what an
// earlier one has saved. The rest are gaps.
type salvage struct {
	options *Options
	copies  []io.ReaderAt
	part    *os.File // the output if it may hold old data: gaps are overwritten with zeros
	damage  Damage

	src   *continued
	put   func(off int64, p []byte) error
	pairs []int64 // the pieces of data that are still to come
	buf   []byte
}

// place is PlaceContent that fails only for put, the context and skipList.
func (s *salvage) place(ctx context.Context, src *continued, n *snapshot.Node, put func(off int64, p []byte) error) error {
	s.src, s.put, s.pairs = src, put, slices.Clone(n.Pieces())
	if len(n.Content) > 0 {
		return s.rows(ctx, n.Content)
	}
	for list := range slices.Chunk(n.List, snapshot.ListRowSize) {
		covers := int64(binary.LittleEndian.Uint64(list[32:]))
		rows, err := snapshot.ReadChunkList(ctx, src, seal.ChunkID(list[:32]), covers)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			src.data = nil // the part is read in order
			err = s.skipList(ctx, s.next(covers), err)
		default:
			err = s.rows(ctx, rows)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// piecesAfterLoss is how many pieces are asked for at once when one has failed. The source looks up all that it is
// asked for, and a lost segment has thousands.
const piecesAfterLoss = 64

// rows asks the source again after each chunk that it fails to give.
func (s *salvage) rows(ctx context.Context, rows []byte) error {
	ctx, atOnce := snapshot.ForRows(ctx, rows), len(rows)
	for len(rows) > 0 {
		var refused error
		asked := min(len(rows), atOnce)
		rest := len(rows) - asked
		err := s.src.Chunks(ctx, rows[:asked], func(_ int, plain []byte) error {
			if len(rows) == 0 || int64(len(plain)) != snapshot.RowAt(rows, 0).Length {
				return fmt.Errorf("%w: a chunk has %d bytes", snapshot.ErrContent, len(plain))
			}
			rows = rows[snapshot.RowSize:]
			refused = s.write(s.next(int64(len(plain))), plain)
			return refused
		})
		switch {
		case refused != nil:
			return refused
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case len(rows) <= rest:
			continue
		case err == nil:
			err = fmt.Errorf("%w: less data than the node says", snapshot.ErrContent)
		}
		s.src.data = nil // the part is read in order
		if pieces.AreRead(ctx) {
			atOnce = piecesAfterLoss * snapshot.RowSize
		}
		if err := s.replace(ctx, snapshot.RowAt(rows, 0), err); err != nil {
			return err
		}
		rows = rows[snapshot.RowSize:]
	}
	return nil
}

// next returns where the next n bytes of data lie in the file, as offsets and lengths.
func (s *salvage) next(n int64) (at []int64) {
	for n > 0 && len(s.pairs) > 0 {
		take := min(n, s.pairs[1])
		at, n = append(at, s.pairs[0], take), n-take
		s.pairs[0] += take
		if s.pairs[1] -= take; s.pairs[1] == 0 {
			s.pairs = s.pairs[2:]
		}
	}
	return at
}

func (s *salvage) write(at []int64, plain []byte) error {
	for piece := range slices.Chunk(at, 2) {
		if err := s.put(piece[0], plain[:piece[1]]); err != nil {
			return err
		}
		plain = plain[piece[1]:]
	}
	return nil
}

// replace takes a chunk from a copy, or leaves a gap.
func (s *salvage) replace(ctx context.Context, row snapshot.Row, why error) error {
	at := s.next(row.Length)
	for _, from := range s.copies {
		if plain := s.read(from, at); plain != nil && s.options.Check != nil && s.options.Check(seal.KindData, row.ID, plain) == nil {
			return s.write(at, plain)
		}
	}
	return s.skip(ctx, at, why)
}

// read returns nil if the copy does not have all the ranges.
func (s *salvage) read(from io.ReaderAt, at []int64) []byte {
	if s.buf == nil {
		s.buf = make([]byte, snapshot.MaxChunk)
	}
	var n int64
	for piece := range slices.Chunk(at, 2) {
		if k, _ := from.ReadAt(s.buf[n:n+piece[1]], piece[0]); int64(k) < piece[1] {
			return nil
		}
		n += piece[1]
	}
	return s.buf[:n]
}

// skipList leaves gaps for a chunk list, unless the part has data there. That cannot be checked, and
// may be the last copy.
func (s *salvage) skipList(ctx context.Context, at []int64, why error) error {
	if s.part != nil {
		info, err := s.part.Stat()
		if err != nil {
			return onTarget(err)
		}
		buf := make([]byte, filesys.HoleRead)
		for piece := range slices.Chunk(at, 2) {
			if verifyZeros(ctx, s.part, piece[0], min(piece[0]+piece[1], info.Size()), buf) != nil {
				return fmt.Errorf("%w; %s has data that cannot be checked without it, and was kept; move it away to get the rest", why, info.Name())
			}
		}
	}
	return s.skip(ctx, at, why)
}

// skip leaves gaps.
func (s *salvage) skip(ctx context.Context, at []int64, why error) error {
	lost := s.options.Lost != nil && s.options.Lost(why)
	for piece := range slices.Chunk(at, 2) {
		s.damage.add(Gap{piece[0], piece[1], lost}, why)
		if s.part == nil {
			continue
		}
		if err := snapshot.WriteZeros(ctx, io.NewOffsetWriter(putter(s.put), piece[0]), piece[1]); err != nil {
			return err
		}
	}
	return nil
}

// putter is an io.WriterAt.
type putter func(off int64, p []byte) error

func (put putter) WriteAt(p []byte, off int64) (int, error) { return len(p), put(off, p) }
