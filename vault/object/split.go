package object

import (
	"context"
	"io"

	"holdfast/seal"
	"holdfast/snapshot/pieces"
	"holdfast/vault/index"
)

// This file stores the chunks of a database: whole where they are stored already, and in pieces otherwise.

// Splitter is what a backup knows about the pieces of its source.
type Splitter struct {
	run   *pieces.Run
	place func(id seal.ChunkID) (index.Place, bool)
}

// NewSplitter returns a Splitter that follows a run. Place returns where WriterConfig.Known would find a data chunk,
// and does not count that as a use. It is called by many goroutines at once.
func NewSplitter(run *pieces.Run, place func(id seal.ChunkID) (index.Place, bool)) *Splitter {
	return &Splitter{run, place}
}

// SplitFile is File, but stores the changed chunks of a database in pieces if the Splitter says so. That may be nil.
func (w *Writer) SplitFile(ctx context.Context, r io.Reader, s *Splitter) (Content, error) {
	return w.file(ctx, r, s)
}

// CountUnchanged tells the run of a chunk of a file that has pieces and is not read. The Splitter may be nil.
func (s *Splitter) CountUnchanged(id seal.ChunkID, plain int64) {
	if s != nil && s.run.Size() > 0 {
		s.run.CountUnchanged(pieces.Chunk{ID: id, IsPiece: pieces.IsSmall(plain), Earlier: s.earlier(id)})
	}
}

// database is a stream that has turned out to be one.
type database struct {
	*Splitter
	cutter pieces.Cutter
}

// databaseOf returns nil unless a stream's first chunk begins a database.
func (w *Writer) databaseOf(first []byte, s *Splitter) *database {
	if s == nil || len(first) < pieces.LeastFile {
		return nil
	}
	kind := pieces.Detect(first)
	if !kind.IsDatabase() {
		return nil
	}
	return &database{s, pieces.NewCutter(kind, w.cfg.Keys.Chunker)}
}

// storeOfDatabase stores the next chunk of a database.
func (w *Writer) storeOfDatabase(ctx context.Context, d *database, f *file, chunk []byte) error {
	size := d.run.Size()
	if size == 0 {
		d.run.Count(pieces.Chunk{Plain: len(chunk)})
		return w.storeWhole(ctx, f, chunk)
	}
	if !w.gate.enter(ctx.Done()) {
		return context.Cause(ctx)
	}
	defer w.gate.leave()
	if id := w.cfg.Keys.ID(seal.KindData, chunk); w.cfg.Known(seal.KindData, id) {
		d.run.Count(pieces.Chunk{ID: id, Plain: len(chunk), Earlier: d.earlier(id)})
		w.cfg.Counters.Deduplicated.Add(int64(len(chunk)))
		copy(f.add(len(chunk)), id[:])
		return nil
	}
	for piece := range d.cutter.Cut(chunk, f.size, size) {
		if err := w.storePiece(d, f, piece); err != nil {
			return err
		}
	}
	return nil
}

// storePiece stores a piece unless it is known, in a segment that is not avoided. The caller is inside the gate.
func (w *Writer) storePiece(d *database, f *file, piece []byte) error {
	id := w.cfg.Keys.ID(seal.KindData, piece)
	earlier := d.earlier(id)
	d.run.Count(pieces.Chunk{ID: id, Plain: len(piece), IsPiece: true, Earlier: earlier})
	copy(f.add(len(piece)), id[:])
	// Known makes the snapshot refer to the segment, so it is not asked about an avoided one.
	isKnown := !d.run.Avoids(earlier.Segment) && w.cfg.Known(seal.KindData, id)
	name := chunkName{id, seal.KindData}
	if isKnown || !w.seen.claim(name) {
		w.cfg.Counters.Deduplicated.Add(int64(len(piece)))
		return nil
	}
	f.fresh.Add(int64(len(piece)))
	return w.storeNew(name, piece, w.addPiece)
}

func (s *Splitter) earlier(id seal.ChunkID) pieces.Place {
	p, ok := s.place(id)
	if !ok {
		return pieces.Place{}
	}
	return pieces.Place{Segment: p.Segment, SegmentSize: int64(p.Sealed), Stored: int64(p.Row.Stored)}
}
