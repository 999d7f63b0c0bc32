package tree

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/pieces"
)

// File reads one file at any offset. It is safe for concurrent use, and needs no closing.
//
// An offset counts holes; a position counts only data.
type File struct {
	t     *Tree
	entry Entry

	extents  []extent
	own      rows // of a file without chunk lists
	lists    []seal.ChunkID
	listEnds []int64

	ahead readahead
}

type extent struct{ off, end, pos int64 }

// rows are content rows that follow each other from a position on.
type rows struct {
	raw  []byte
	ends []int64 // counted from pos
	pos  int64
}

func rowEnds(raw []byte) []int64 {
	ends, sum := make([]int64, len(raw)/snapshot.RowSize), int64(0)
	for i := range ends {
		sum += snapshot.RowAt(raw, i).Length
		ends[i] = sum
	}
	return ends
}

// isPiece reports whether a row is one of the small chunks of a database. The last row of any file may be small.
func (r rows) isPiece(i int) bool {
	return len(r.ends) > 1 && pieces.IsSmall(snapshot.RowAt(r.raw, min(i, len(r.ends)-2)).Length)
}

// spanAt returns which of several adjoining spans holds a position, and where that span begins.
func spanAt(ends []int64, pos int64) (i int, begin int64) {
	if i, _ = slices.BinarySearch(ends, pos+1); i > 0 {
		begin = ends[i-1]
	}
	return i, begin
}

// Open returns the reader of a file; what is no file is empty. It reads nothing.
func (t *Tree) Open(e Entry) *File {
	f := &File{t: t, entry: e, own: rows{raw: e.Node.Content, ends: rowEnds(e.Node.Content)}, lists: e.Node.Lists(), listEnds: e.Node.ListSizes()}
	for i := 1; i < len(f.listEnds); i++ {
		f.listEnds[i] += f.listEnds[i-1]
	}
	pos := int64(0)
	for pair := range slices.Chunk(e.Node.Data(), 2) {
		f.extents = append(f.extents, extent{pair[0], pair[0] + pair[1], pos})
		pos += pair[1]
	}
	return f
}

// ReadAt is that of io.ReaderAt. Only holes read as zeros: data that cannot be had is an error, and
// only the end of the file is io.EOF itself.
func (f *File) ReadAt(ctx context.Context, p []byte, off int64) (done int, err error) {
	if off < 0 {
		return 0, fs.ErrInvalid
	}
	for done < len(p) {
		if off >= f.entry.Node.Size {
			return done, io.EOF
		}
		x, rest := f.extentFrom(off), p[done:]
		var n int
		if off < x.off {
			n = int(min(int64(len(rest)), x.off-off))
			clear(rest[:n])
		} else if n, err = f.readData(ctx, rest[:min(int64(len(rest)), x.end-off)], x.pos+(off-x.off)); err != nil {
			return done, f.t.failed(ctx, f.entry, err)
		}
		done, off = done+n, off+int64(n)
	}
	return done, nil
}

// DataFrom returns the first stretch of data that ends after an offset. Without one, both are the size.
func (f *File) DataFrom(off int64) (begin, end int64) {
	x := f.extentFrom(off)
	return x.off, x.end
}

func (f *File) extentFrom(off int64) extent {
	i, _ := slices.BinarySearchFunc(f.extents, off, func(x extent, off int64) int {
		if x.end <= off {
			return -1
		}
		return 1
	})
	if i == len(f.extents) {
		return extent{off: f.entry.Node.Size, end: f.entry.Node.Size}
	}
	return f.extents[i]
}

// readData reads from one chunk.
func (f *File) readData(ctx context.Context, p []byte, pos int64) (int, error) {
	r, err := f.rowsAt(ctx, pos)
	if err != nil {
		return 0, err
	}
	i, begin := spanAt(r.ends, pos-r.pos)
	row, skip := snapshot.RowAt(r.raw, i), pos-r.pos-begin
	f.readAhead(r, i, pos, min(int64(len(p)), row.Length-skip))
	k, load := f.chunk(row, r.isPiece(i))
	plain, err := f.t.chunks.get(ctx, k, load)
	if err != nil {
		return 0, err
	}
	if int64(len(plain)) != row.Length {
		return 0, fmt.Errorf("%w: chunk %s has %d bytes, not %d", snapshot.ErrContent, row.ID, len(plain), row.Length)
	}
	return copy(p, plain[skip:]), nil
}

func (f *File) rowsAt(ctx context.Context, pos int64) (rows, error) {
	if len(f.lists) == 0 {
		return f.own, nil
	}
	i, begin := spanAt(f.listEnds, pos)
	o, err := f.t.object(ctx, f.entry.Snapshot, f.lists[i])
	if err != nil {
		return rows{}, err
	}
	if o.Kind != snapshot.ChunkList || o.ends[len(o.ends)-1] != f.listEnds[i]-begin {
		return rows{}, fmt.Errorf("%w: not the chunk list that was announced", snapshot.ErrTree)
	}
	return rows{o.Chunks, o.ends, begin}, nil
}

func (f *File) chunk(row snapshot.Row, isPiece bool) (key, loader[[]byte]) {
	return key{f.entry.Snapshot.Link.CID, row.ID}, func(ctx context.Context) (kept []byte, err error) {
		if isPiece {
			ctx = pieces.Reading(ctx)
		}
		err = f.t.sources.with(f.entry.Snapshot, func(src Source) error {
			return src.Chunks(ctx, snapshot.AppendRow(nil, row), func(_ int, plain []byte) error {
				kept = bytes.Clone(plain)
				return nil
			})
		})
		return kept, err
	}
}
