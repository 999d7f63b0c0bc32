package snapshot

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"holdfast/seal"
)

// Sizes of rows, and limits of docs/spec/format.md, section 5.
const (
	// RowSize is the length of a content row: chunk ID and plaintext length.
	RowSize     = 36
	ListRowSize = 40
	MaxRows     = 4096    // rows in a node; more of them go into chunk lists
	listRows    = 1 << 16 // rows that a writer puts into one chunk list
	MaxChunk    = 4 << 20 // plaintext of one chunk
	maxList     = 1 << 20 // bytes of a node's list: about 400 TiB
)

// Content is what a Sink made of a file: its rows in order, the number of bytes
// that it read, and how many of them were new.
type Content struct {
	Rows      []byte
	Size, New int64
}

// Row is one chunk of a file.
type Row struct {
	ID     seal.ChunkID
	Length int64
}

// check returns an ErrContent if the row's chunk has another length.
func (r Row) check(plain []byte) error {
	if int64(len(plain)) != r.Length {
		return fmt.Errorf("%w: chunk %s has %d bytes, not %d", ErrContent, r.ID, len(plain), r.Length)
	}
	return nil
}

// RowAt reads row i of rows.
func RowAt(rows []byte, i int) Row {
	p := rows[i*RowSize : (i+1)*RowSize]
	return Row{seal.ChunkID(p[:32]), int64(binary.LittleEndian.Uint32(p[32:]))}
}

// AppendRow appends a content row in its binary form.
func AppendRow(rows []byte, r Row) []byte {
	rows = append(rows, r.ID[:]...)
	return binary.LittleEndian.AppendUint32(rows, uint32(r.Length))
}

// SumRows checks rows and returns how many plaintext bytes they stand for.
func SumRows(rows []byte) (int64, error) {
	if len(rows)%RowSize != 0 {
		return 0, fmt.Errorf("%w: broken content row", ErrTree)
	}
	var sum int64
	for i := 0; i < len(rows); i += RowSize {
		n := int64(binary.LittleEndian.Uint32(rows[i+32:]))
		if n < 1 || n > MaxChunk {
			return 0, fmt.Errorf("%w: chunk of %d bytes", ErrTree, n)
		}
		sum += n
	}
	return sum, nil
}

// sumList does the same for the rows that name chunk lists.
func sumList(rows []byte) (int64, error) {
	if len(rows)%ListRowSize != 0 || len(rows) > maxList {
		return 0, fmt.Errorf("%w: broken list of chunk lists", ErrTree)
	}
	var sum int64
	for i := 0; i < len(rows); i += ListRowSize {
		n := binary.LittleEndian.Uint64(rows[i+32:])
		if n < 1 || n > math.MaxInt64 || int64(n) > math.MaxInt64-sum {
			return 0, fmt.Errorf("%w: chunk list of %d bytes", ErrTree, n)
		}
		sum += int64(n)
	}
	return sum, nil
}

// checkContent: the rows add up to the data of the file, holes left out.
func (n *Node) checkContent() error {
	if len(n.Content) > MaxRows*RowSize || len(n.Content) > 0 && len(n.List) > 0 {
		return fmt.Errorf("%w: too many content rows", ErrTree)
	}
	have, err := SumRows(n.Content)
	if err != nil {
		return err
	}
	listed, err := sumList(n.List)
	if err != nil {
		return err
	}
	want, err := n.dataSize()
	if err == nil && have+listed != want {
		err = fmt.Errorf("%w: %d bytes of content for %d bytes of data", ErrTree, have+listed, want)
	}
	return err
}

// SetRows writes rows into the node, through chunk lists if there are many.
func (n *Node) SetRows(ctx context.Context, sink Sink, rows []byte) error {
	if len(rows) > MaxRows*RowSize {
		return n.listRows(ctx, sink, rows)
	}
	n.Content, n.List = rows, nil
	return nil
}

// listRows writes rows into the node through chunk lists.
func (n *Node) listRows(ctx context.Context, sink Sink, rows []byte) error {
	n.Content, n.List = nil, nil
	for len(rows) > 0 {
		part := rows[:min(len(rows), listRows*RowSize)]
		rows = rows[len(part):]
		covers, err := SumRows(part)
		if err != nil {
			return err
		}
		p, err := encodeChunkList(part)
		if err != nil {
			return err
		}
		id, err := sink.Tree(ctx, p)
		if err != nil {
			return fmt.Errorf("store chunk list: %w", err)
		}
		n.List = append(n.List, id[:]...)
		n.List = binary.LittleEndian.AppendUint64(n.List, uint64(covers))
	}
	return nil
}

// Rows calls f with the content rows of a file, in order and in one or more
// pieces; rows is valid during the call only. Nothing is called for a file
// without data.
func Rows(ctx context.Context, src Source, n *Node, f func(rows []byte) error) error {
	if len(n.Content) > 0 {
		return f(n.Content)
	}
	for i := 0; i < len(n.List); i += ListRowSize {
		id := seal.ChunkID(n.List[i : i+32])
		covers := int64(binary.LittleEndian.Uint64(n.List[i+32:]))
		rows, err := ReadChunkList(ctx, src, id, covers)
		if err != nil {
			return err
		}
		if err := f(rows); err != nil {
			return err
		}
	}
	return nil
}

// Lists returns the tree objects that hold the content rows of a large file: its
// chunk lists. A node whose rows are its own has none.
func (n *Node) Lists() []seal.ChunkID {
	var ids []seal.ChunkID
	for i := 0; i < len(n.List); i += ListRowSize {
		ids = append(ids, seal.ChunkID(n.List[i:i+32]))
	}
	return ids
}

// WithLists returns a copy of the node that has only the chunk lists which want accepts.
func (n *Node) WithLists(want func(seal.ChunkID) bool) *Node {
	out := *n
	out.List = nil
	for row := range slices.Chunk(n.List, ListRowSize) {
		if want(seal.ChunkID(row[:32])) {
			out.List = append(out.List, row...)
		}
	}
	return &out
}

// ReadChunkList fetches the rows of a chunk list, and checks that they cover that many bytes.
func ReadChunkList(ctx context.Context, src Source, id seal.ChunkID, covers int64) ([]byte, error) {
	p, err := src.Tree(ctx, id)
	if err != nil {
		return nil, fmt.Errorf("read chunk list %s: %w", id, err)
	}
	t, err := ParseTree(p)
	if err != nil {
		return nil, fmt.Errorf("read chunk list %s: %w", id, err)
	}
	sum, err := SumRows(t.Chunks)
	if err == nil && (t.Kind != ChunkList || sum != covers) {
		err = fmt.Errorf("%w: not the chunk list that was announced", ErrTree)
	}
	if err != nil {
		return nil, fmt.Errorf("read chunk list %s: %w", id, err)
	}
	return t.Chunks, nil
}

// Chunks calls f with the data of a file, chunk after chunk and holes left out;
// plain is valid during the call only. A chunk of another length than its row
// says is an ErrContent.
func Chunks(ctx context.Context, src Source, n *Node, f func(row Row, plain []byte) error) error {
	return Rows(ctx, src, n, func(rows []byte) error {
		return src.Chunks(ForRows(ctx, rows), rows, func(i int, plain []byte) error {
			if i < 0 || i >= len(rows)/RowSize {
				return fmt.Errorf("%w: chunk %d of %d", ErrContent, i, len(rows)/RowSize)
			}
			row := RowAt(rows, i)
			if err := row.check(plain); err != nil {
				return err
			}
			return f(row, plain)
		})
	})
}
