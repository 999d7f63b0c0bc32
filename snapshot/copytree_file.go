package snapshot

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"

	"holdfast/seal"
)

// maxCopiedRows bounds the rows of one file, which are held in memory: some 16 TiB of ordinary chunks.
const maxCopiedRows = 1 << 24

var errManyRows = fmt.Errorf("%w: a file of more than %d chunks", ErrTree, maxCopiedRows)

type copiedFile struct{ content, list []byte }

// file stores the data of a file and makes the node name it.
func (c *copying) file(ctx context.Context, n, before, became *Node) error {
	if len(n.Content)+len(n.List) == 0 {
		return nil
	}
	body := n.Body()
	if f, ok := c.files[body]; ok {
		n.Content, n.List = f.content, f.list
		return nil
	}
	rows, err := c.rows(ctx, n, before.Size == n.Size && before.Body() == body, became)
	switch {
	case err != nil:
	case len(n.List) > 0: // a node keeps its form, since a compacted tree must be the same as before
		err = n.SetRowsApart(ctx, c.To, rows)
	default:
		err = n.SetRows(ctx, c.To, rows)
	}
	if err != nil {
		return err
	}
	if c.kept < maxRemembered {
		c.files[body] = copiedFile{n.Content, n.List}
		c.kept += (len(n.Content) + len(n.List)) / RowSize
	}
	return n.checkContent()
}

func (c *copying) rows(ctx context.Context, n *Node, unchanged bool, became *Node) (rows []byte, err error) {
	if c.SameKeys {
		return repack(ctx, c.From, c.To, n)
	}
	if unchanged {
		if rows, err := repack(ctx, c.Earlier.To, c.To, became); err == nil {
			return rows, nil
		}
	}
	err = c.Gaps.fetch(n, func() (err error) {
		rows, err = recut(ctx, c.From, c.cutterFor(ctx, n), n)
		return err
	})
	return rows, err
}

// repack stores those chunks of a file that cannot be reused, and returns the rows of all.
func repack(ctx context.Context, from Source, to Store, n *Node) (out []byte, err error) {
	err = Rows(ctx, from, n, func(rows []byte) error {
		if len(out) > maxCopiedRows*RowSize {
			return errManyRows
		}
		var lacking Node
		stored := map[seal.ChunkID][]byte{}
		for row := range slices.Chunk(rows, RowSize) {
			if id := RowAt(row, 0).ID; stored[id] == nil && !to.Reuse(seal.KindData, id) {
				stored[id], lacking.Content = row, append(lacking.Content, row...)
				from.Expect(id)
			}
		}
		err := Chunks(ForRows(ctx, rows), from, &lacking, func(row Row, plain []byte) error {
			content, err := to.File(ctx, bytes.NewReader(plain))
			stored[row.ID] = content.Rows
			return err
		})
		for row := range slices.Chunk(rows, RowSize) {
			if again, ok := stored[RowAt(row, 0).ID]; ok {
				row = again
			}
			out = append(out, row...)
		}
		return err
	})
	return out, err
}

// recut stores a file as a backup would, so that later backups into that vault share its chunks.
func recut(ctx context.Context, from Source, store func(context.Context, io.Reader) (Content, error), n *Node) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	done := make(chan struct{})
	var failed error
	go func() {
		defer close(done)
		count := 0
		failed = Chunks(ctx, from, n, func(_ Row, plain []byte) error {
			if count++; count > maxCopiedRows {
				return errManyRows
			}
			_, err := w.Write(plain)
			return err
		})
		w.CloseWithError(failed)
	}()
	content, err := store(ctx, r)
	cancel()
	r.Close()
	<-done
	if err != nil {
		return nil, err
	}
	return content.Rows, failed // a source's io.EOF looks like the end of the file
}
