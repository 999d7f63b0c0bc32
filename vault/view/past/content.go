package past

import (
	"bytes"
	"context"
	"errors"
	"iter"

	"holdfast/snapshot"
)

// sameContent reports whether two nodes of one type, other than folders, have the same content. An import
// cuts a file at other places than a backup, and zeros may be stored as a hole: there the data is read, up
// to the first difference. What cannot be read is reported, and counts as different.
func sameContent(ctx context.Context, path string, sides [2]*trees, a, b *snapshot.Node) bool {
	if same := contentID(a) == contentID(b); same || a.Type != snapshot.File || a.Size != b.Size {
		return same
	}
	var files [2]fileReader
	for i, n := range []*snapshot.Node{a, b} {
		next, stop := iter.Pull2(stretches(ctx, sides[i], n))
		defer stop()
		files[i] = fileReader{trees: sides[i], next: next}
	}
	x, y := &files[0], &files[1]
	for left := a.Size; left > 0; {
		if !x.fill(ctx, path) || !y.fill(ctx, path) {
			return false
		}
		n := min(x.length, y.length)
		switch {
		case x.row == y.row && (x.isHole() || x.start == y.start):
		case x.row.Length == n && y.row.Length == n: // chunk IDs are hashes under one key for the whole vault
			return false
		case !x.load(ctx, path) || !y.load(ctx, path) || !sameBytes(x.bytes(n), y.bytes(n)):
			return false
		}
		x.skip(n)
		y.skip(n)
		left -= n
	}
	return true
}

// sameBytes takes nil for zeros.
func sameBytes(p, q []byte) bool {
	if p != nil && q != nil {
		return bytes.Equal(p, q)
	}
	return len(bytes.TrimLeft(p, "\x00"))+len(bytes.TrimLeft(q, "\x00")) == 0
}

// stretch is a part of a file: a hole, or the bytes of a chunk from start on.
type stretch struct {
	row           snapshot.Row // zero for a hole
	start, length int64
}

func (s stretch) isHole() bool { return s.row.Length == 0 }

var errStopped = errors.New("stopped")

// stretches yields the parts of a valid file in order. Holes may be empty.
func stretches(ctx context.Context, t *trees, n *snapshot.Node) iter.Seq2[stretch, error] {
	return func(yield func(stretch, error) bool) {
		data, at := n.Data(), int64(0)
		err := snapshot.Rows(ctx, t, n, func(rows []byte) error {
			for i := range len(rows) / snapshot.RowSize {
				row := snapshot.RowAt(rows, i)
				for start := int64(0); start < row.Length; {
					if len(data) == 0 {
						return snapshot.ErrContent
					}
					hole, end := max(data[0]-at, 0), data[0]+data[1]
					length := min(row.Length-start, end-at-hole)
					if hole > 0 && !yield(stretch{length: hole}, nil) || !yield(stretch{row, start, length}, nil) {
						return errStopped
					}
					if start, at = start+length, at+hole+length; at == end {
						data = data[2:]
					}
				}
			}
			return nil
		})
		if !errors.Is(err, errStopped) {
			yield(stretch{length: n.Size - at}, err)
		}
	}
}

// fileReader goes through a file, and fetches a chunk only when its bytes are needed.
type fileReader struct {
	stretch // what is left of the current one
	trees   *trees
	next    func() (stretch, error, bool)
	loaded  snapshot.Row
	plain   []byte
}

// fill goes on to the next stretch if the current one is used up. It reports success.
func (f *fileReader) fill(ctx context.Context, path string) bool {
	for f.length == 0 {
		s, err, more := f.next()
		if !more {
			err = snapshot.ErrContent
		}
		if err != nil {
			f.trees.fail(ctx, path, err)
			return false
		}
		f.stretch = s
	}
	return ctx.Err() == nil
}

// load fetches the chunk of the current stretch. It reports success.
func (f *fileReader) load(ctx context.Context, path string) bool {
	if f.isHole() || f.loaded == f.row {
		return true
	}
	err := f.trees.open(ctx)
	if err == nil {
		err = snapshot.Chunks(ctx, f.trees, &snapshot.Node{Content: snapshot.AppendRow(nil, f.row)}, func(row snapshot.Row, plain []byte) error {
			f.loaded, f.plain = row, append(f.plain[:0], plain...)
			return nil
		})
	}
	if err != nil {
		f.trees.fail(ctx, path, err)
	}
	return err == nil
}

// bytes returns the next n bytes after load; nil in a hole.
func (f *fileReader) bytes(n int64) []byte {
	if f.isHole() {
		return nil
	}
	return f.plain[f.start : f.start+n]
}

func (f *fileReader) skip(n int64) { f.start, f.length = f.start+n, f.length-n }
