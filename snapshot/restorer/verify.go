package restorer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// verifySync is the size from which a file is written back before it is read
// again; for small ones that would take longer than the restore.
const verifySync = 1 << 20

// ErrUnreadable says that a file of the target cannot be read.
var ErrUnreadable = errors.New("read the existing file")

// verify reads a file again and checks every chunk and hole. The error is ErrVerify
// if it is another content, or the error of reading it.
func (r *restoring) verify(ctx context.Context, src snapshot.Source, f *os.File, n *snapshot.Node, buf *[]byte) error {
	return Comparer{Source: src, Check: r.options.Check, Buffer: buf, fromDisk: r.options.Verify}.verify(ctx, f, n)
}

// Comparer compares what is in a folder with a snapshot's nodes, as a restore does. It fetches no file's data.
type Comparer struct {
	Source snapshot.Source
	Check  func(kind seal.Kind, id seal.ChunkID, plain []byte) error
	Buffer *[]byte // grows as needed; for one call at a time

	fromDisk bool // and not from the cache
}

// Same reports whether an entry has a node's type and content. Any two folders are equal.
// The error is the source's, or says that the file cannot be read.
func (c Comparer) Same(ctx context.Context, in *filesys.Folder, name string, info fs.FileInfo, n *snapshot.Node) (bool, error) {
	if n.Type != snapshot.File {
		return isSameNonFile(in, name, n, info), nil
	}
	if !info.Mode().IsRegular() || info.Size() != n.Size {
		return false, nil
	}
	return c.readsAs(ctx, in, name, n)
}

func (c Comparer) readsAs(ctx context.Context, in *filesys.Folder, name string, n *snapshot.Node) (bool, error) {
	f, err := in.OpenSource(name)
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrUnreadable, filesys.Cause(err))
	}
	f.SpareLocks() // the program that compares may have a database open itself
	defer f.Close()
	err = c.verify(ctx, f.File(), n)
	if errors.Is(err, snapshot.ErrVerify) {
		return false, nil
	}
	return err == nil, err
}

func (c Comparer) verify(ctx context.Context, f *os.File, n *snapshot.Node) error {
	buf := c.Buffer
	info, err := f.Stat()
	if err != nil {
		return onTarget(err)
	}
	if !info.Mode().IsRegular() || info.Size() != n.Size {
		return fmt.Errorf("%w: its length", snapshot.ErrVerify)
	}
	if len(*buf) < snapshot.MaxChunk {
		*buf = make([]byte, snapshot.MaxChunk)
	}
	if c.fromDisk {
		if n.Size >= verifySync {
			f.Sync()
		}
		dropCache(f)
	}
	data := dataReader(f, n)
	err = snapshot.Rows(ctx, c.Source, n, func(rows []byte) error {
		for i := range len(rows) / snapshot.RowSize {
			if err := ctx.Err(); err != nil {
				return context.Cause(ctx)
			}
			row := snapshot.RowAt(rows, i)
			plain := (*buf)[:row.Length]
			if _, err := io.ReadFull(data, plain); err != nil {
				return fmt.Errorf("%w: %w", ErrUnreadable, filesys.Cause(err))
			}
			if err := c.Check(seal.KindData, row.ID, plain); err != nil {
				return fmt.Errorf("%w: chunk %s", snapshot.ErrVerify, row.ID)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return verifyHoles(ctx, f, n, n.Size, *buf)
}

// verifyHoles checks that a file of that size holds zeros outside the node's pieces. The file's own
// holes are read only where the file system cannot be trusted to report them.
func verifyHoles(ctx context.Context, f *os.File, n *snapshot.Node, size int64, buf []byte) error {
	if len(n.Extents) == 0 && !n.Hole() {
		return nil
	}
	stored := []int64{0, size}
	if pairs, err := filesys.FindExtents(f, size); err == nil && filesys.KnowsHoles(f) {
		stored = pairs
	}
	var hole int64 // where it begins; it ends at the next piece
	for piece := range slices.Chunk(slices.Concat(n.Pieces(), []int64{n.Size, 0}), 2) {
		for data := range slices.Chunk(stored, 2) {
			if err := verifyZeros(ctx, f, max(hole, data[0]), min(piece[0], data[0]+data[1]), buf); err != nil {
				return err
			}
		}
		hole = piece[0] + piece[1]
	}
	return nil
}

// verifyZeros checks a range of a file, which may be empty.
func verifyZeros(ctx context.Context, f *os.File, from, to int64, buf []byte) error {
	for from < to {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		p := buf[:min(int64(len(buf)), to-from)]
		if _, err := f.ReadAt(p, from); err != nil {
			return fmt.Errorf("%w: %w", ErrUnreadable, filesys.Cause(err))
		}
		if bytes.Count(p, []byte{0}) != len(p) {
			return fmt.Errorf("%w: data in a hole", snapshot.ErrVerify)
		}
		from += int64(len(p))
	}
	return nil
}

// dataReader reads the data of a file as its node describes it, holes left out.
func dataReader(f *os.File, n *snapshot.Node) io.Reader {
	pairs := n.Pieces()
	readers := make([]io.Reader, 0, len(pairs)/2)
	for i := 0; i < len(pairs); i += 2 {
		readers = append(readers, io.NewSectionReader(f, pairs[i], pairs[i+1]))
	}
	return io.MultiReader(readers...)
}
