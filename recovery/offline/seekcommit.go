package offline

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// This file holds what a Seeker reads of one commit. It passes over what cannot be read, which a Source then reports.

const (
	// crowdedTrees is the size of a part A from which a writer may have put further tree objects into data segments.
	crowdedTrees = 6 << 20
	// rowsAtOnce is about what one piece of an index part holds.
	rowsAtOnce = 1260
	// fewRows are read without a guess, which takes several pieces itself.
	fewRows = 8 * rowsAtOnce
	// lastName leads a search to the end of a folder.
	lastName = "\xff"
)

// readFolders adds the tree objects of a commit to the index, once. The directory of part A lists them without the data chunks.
func (s *Seeker) readFolders(ctx context.Context, e *entry) {
	c := s.v.chunks
	if c.hasFolders(e) {
		return
	}
	var rows []seal.Row
	parts, err := c.reader.Parts(ctx, e.meta)
	if err == nil && parts.A <= maxIndexPart {
		rows, _ = c.reader.Directory(ctx, e.meta, parts.A)
	}
	c.mu.Lock()
	c.folders[e.meta] = len(rows)
	if len(rows) > 0 {
		_ = c.addSection(e.meta, parts.A, rows) // places reports a failure
	}
	c.mu.Unlock()
	if parts.A < crowdedTrees {
		return
	}
	if x, err := c.openPart(ctx, e.meta); err == nil {
		s.scan(e, x, 0, allTrees{})
	}
}

func (c *chunkIndex) hasFolders(e *entry) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, has := c.folders[e.meta]
	return has
}

// hasAllParts reports whether every index part has been read whole, so that a search would find nothing new.
func (c *chunkIndex) hasAllParts() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.waiting) == 0
}

// readData adds the wanted chunks that a commit has to the index.
func (s *Seeker) readData(ctx context.Context, e *entry, w *wantedData) {
	x, err := s.v.chunks.openPart(ctx, e.meta)
	if err != nil {
		return
	}
	first := 0
	if x.Len() > fewRows {
		first = s.guessRow(ctx, e, x.Len())
	}
	s.scan(e, x, first, w)
}

// guessRow returns where a commit's index part probably lists the files of the entered path. A backup stores a folder
// after its files, so the folder is about as far into part A as they are into the index part.
func (s *Seeker) guessRow(ctx context.Context, e *entry, rows int) int {
	s.readFolders(ctx, e)
	way := &ownTrees{Source: s.Source, meta: e.meta}
	_, _ = snapshot.Find(ctx, way, e.info.Root, s.path+"/"+lastName) // the way counts, as far as it leads
	if len(way.read) == 0 {
		return 0
	}
	c := s.v.chunks
	c.mu.Lock()
	defer c.mu.Unlock()
	root, last := way.read[0], way.read[len(way.read)-1]
	share := min(1, float64(last.Offset+last.Stored)/float64(root.Offset+root.Stored))
	return int(share * float64(max(0, rows-c.folders[e.meta]-1)))
}

// ownTrees reads only the tree objects that the index knows in one metadata segment, and notes their rows.
type ownTrees struct {
	*Source
	meta ident.CID
	read []seal.Row
}

func (t *ownTrees) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	places, _ := t.v.chunks.x.Places(seal.KindTree, id)
	i := slices.IndexFunc(places, func(p index.Place) bool { return p.Segment == t.meta })
	if i < 0 {
		return nil, object.ErrUnknownChunk
	}
	t.read = append(t.read, places[i].Row)
	return t.Source.Tree(ctx, id)
}

// rowChoice chooses the rows of a scan.
type rowChoice interface {
	wants(seal.Row) bool
	found(seal.Row)
	isDone() bool
}

// allTrees wants every tree object.
type allTrees struct{}

func (allTrees) wants(r seal.Row) bool { return r.Kind == seal.KindTree }
func (allTrees) found(seal.Row)        {}
func (allTrees) isDone() bool          { return false }

// wantedData wants one place of each of some data chunks. It is safe for concurrent use.
type wantedData struct {
	mu  sync.RWMutex
	ids map[seal.ChunkID]bool
}

func (w *wantedData) wants(r seal.Row) bool {
	w.mu.RLock()
	defer w.mu.RUnlock()
	return r.Kind == seal.KindData && w.ids[r.ID]
}

func (w *wantedData) found(r seal.Row) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.ids, r.ID)
}

func (w *wantedData) isDone() bool {
	w.mu.RLock()
	defer w.mu.RUnlock()
	return len(w.ids) == 0
}

// scan reads an index part outward from a row, and adds the wanted rows to the index.
func (s *Seeker) scan(e *entry, x *seal.IndexReader, first int, w rowChoice) {
	var found seal.Index
	numbers := map[uint32]uint32{} // of the segment rows in found
	for block := range outward(first/rowsAtOnce, (x.Len()+rowsAtOnce-1)/rowsAtOnce) {
		rows, err := x.Chunks(block*rowsAtOnce, rowsAtOnce)
		for _, row := range slices.DeleteFunc(rows, func(row seal.IndexChunk) bool { return !w.wants(row.Row) }) {
			in, err := x.Segment(row)
			if err != nil || !s.counts(row.Row.Kind, cmp.Or(in.Segment, e.meta)) {
				continue
			}
			if _, has := numbers[row.Segment]; !has {
				numbers[row.Segment], found.Segments = uint32(len(found.Segments)), append(found.Segments, in)
			}
			found.Chunks = append(found.Chunks, seal.IndexChunk{Row: row.Row, Segment: numbers[row.Segment]})
			w.found(row.Row)
		}
		if err != nil || w.isDone() {
			break
		}
	}
	s.v.chunks.addSought(e.meta, found)
}

// outward yields the numbers below n by their distance from one of them, the lower one first.
func outward(from, n int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for step := range 2 * n {
			i := from + step/2
			if step%2 == 1 {
				i = from - 1 - step/2
			}
			if i >= 0 && i < n && !yield(i) {
				return
			}
		}
	}
}

// addSought adds some rows of a commit's index part, under a name that lets the whole part follow.
func (c *chunkIndex) addSought(meta ident.CID, rows seal.Index) {
	if len(rows.Chunks) == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sought++
	_ = c.add(ident.SumDagCBOR(fmt.Appendf(nil, "sought %d", c.sought)), commit{meta: meta}, rows) // places reports a failure
}

// openPart opens a commit's index part, to be read in ranges under the context.
func (c *chunkIndex) openPart(ctx context.Context, meta ident.CID) (*seal.IndexReader, error) {
	parts, err := c.reader.Parts(ctx, meta)
	if err != nil {
		return nil, err
	}
	l, err := c.v.shelf.Locate(meta)
	if err != nil {
		return nil, err
	}
	read := func(row int, off int64, dst []byte) error { return c.reader.ReadRow(ctx, meta, row, off, dst) }
	return seal.OpenIndex(io.NewSectionReader(joinedRows{l.Descriptor.RowSize(), read}, parts.A, parts.B), parts.B, c.v.ids)
}

// joinedRows reads a segment from its data rows.
type joinedRows struct {
	size int64 // of each
	read func(row int, off int64, dst []byte) error
}

func (r joinedRows) ReadAt(p []byte, off int64) (n int, _ error) {
	for n < len(p) {
		at := off + int64(n)
		part := p[n:][:min(int64(len(p)-n), r.size-at%r.size)]
		if err := r.read(int(at/r.size), at%r.size, part); err != nil {
			return n, err
		}
		n += len(part)
	}
	return n, nil
}
