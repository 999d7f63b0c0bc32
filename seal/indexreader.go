package seal

import (
	"errors"
	"fmt"
	"io"
)

// IndexReader reads some rows of a sealed index part without the rest. Every row is authenticated, and may still be false.
type IndexReader struct {
	file             file
	segments, chunks int64
}

// OpenIndex opens a sealed index part of size bytes with the first identity that fits.
// The error is ErrSealed, ErrMalformed, ErrVersion, or one that src returned.
func OpenIndex(src io.ReaderAt, size int64, ids []Identity) (*IndexReader, error) {
	x, err := &IndexReader{}, ErrSealed
	for i := 0; i < len(ids) && errors.Is(err, ErrSealed); i++ {
		x.file, err = openFile(src, size, &unwrapper{id: ids[i]})
	}
	var header [indexHeaderSize]byte
	if err == nil && x.file.size >= indexHeaderSize {
		err = readFull(x.file, header[:], 0)
	}
	if err == nil {
		x.segments, x.chunks, err = parseIndexHeader(header[:], x.file.size)
	}
	if err != nil {
		return nil, fmt.Errorf("open index: %w", err)
	}
	return x, nil
}

// Len returns the number of chunk rows.
func (x *IndexReader) Len() int { return int(x.chunks) }

// Chunks returns up to n chunk rows from the i-th on.
func (x *IndexReader) Chunks(i, n int) ([]IndexChunk, error) {
	rows := make([]IndexChunk, max(0, min(n, x.Len()-i)))
	p := make([]byte, len(rows)*indexChunkSize)
	err := readFull(x.file, p, indexSize(x.segments, int64(i)))
	for k := 0; k < len(rows) && err == nil; k++ {
		rows[k], err = parseIndexChunk(p[k*indexChunkSize:][:indexChunkSize])
	}
	if err != nil {
		return nil, fmt.Errorf("read index: %w", err)
	}
	return rows, nil
}

// Segment returns the segment row that a chunk row names.
func (x *IndexReader) Segment(of IndexChunk) (IndexSegment, error) {
	if int64(of.Segment) >= x.segments {
		return IndexSegment{}, fmt.Errorf("read index: %w: segment row %d", ErrMalformed, of.Segment)
	}
	var p [indexSegmentSize]byte
	if err := readFull(x.file, p[:], indexSize(int64(of.Segment), 0)); err != nil {
		return IndexSegment{}, fmt.Errorf("read index: %w", err)
	}
	s, err := parseIndexSegment(p[:])
	if err == nil {
		of.Segment = 0
		err = Index{[]IndexSegment{s}, []IndexChunk{of}}.check()
	}
	if err != nil {
		return IndexSegment{}, fmt.Errorf("read index: %w", err)
	}
	return s, nil
}
