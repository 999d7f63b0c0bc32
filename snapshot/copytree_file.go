package snapshot

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/zeebo/blake3"
)

// maxCopiedRows bounds the rows of one file, which are held in memory: some 16 TiB of ordinary chunks.
const maxCopiedRows = 1 << 24

var errManyRows = fmt.Errorf("%w: a file of more than %d chunks", ErrTree, maxCopiedRows)

// copiedFile is what a file's data has become in another vault.
type copiedFile struct {
	content, list []byte
	needs         Needs
}

// nodeWorth is how many bytes of a file take about as long to copy as a node takes to read.
const nodeWorth = 1 << 10

// file stores the data of a file and makes the node name it.
func (c *copying) file(ctx context.Context, n *Node, earlier *earlierDir, needs *Needs) error {
	if len(n.Content)+len(n.List) == 0 {
		return nil
	}
	if c.SameKeys {
		return c.keeper(c.From).file(ctx, n, needs)
	}
	f, ok := c.Memory.files.Get(rowsKey(n))
	if !ok || !c.Memory.reuser.Renew(&f.needs) {
		var err error
		if f, err = c.store(ctx, n, earlier); err != nil {
			return err
		}
		c.remember(n, f)
	}
	needs.Add(&f.needs)
	n.Content, n.List = f.content, f.list
	return n.checkContent()
}

// remember is for a file that the present commit refers to.
func (c *copying) remember(n *Node, f *copiedFile) {
	c.Memory.reuser.Finish(&f.needs)
	c.Memory.hasSkipped = c.Memory.hasSkipped || f.needs.isTooMany
	c.Memory.files.Put(rowsKey(n), f, 48+len(f.content)+len(f.list)+f.needs.Bulk(), n.Size/nodeWorth)
}

// rowsKey is equal for files that have the same chunks.
func rowsKey(n *Node) [32]byte {
	if len(n.List) == 0 {
		return blake3.Sum256(n.Content)
	}
	key := blake3.Sum256(n.List)
	key[0]++ // the same bytes could be rows
	return key
}

// store takes a file's data from the earlier copy if it is unchanged, and else from the source.
func (c *copying) store(ctx context.Context, n *Node, earlier *earlierDir) (*copiedFile, error) {
	before, became := earlier.find(ctx, n)
	if bytes.Equal(before.Content, n.Content) && bytes.Equal(before.List, n.List) {
		f, made := &copiedFile{}, *became
		if c.keeper(c.Earlier.To).file(ctx, &made, &f.needs) == nil {
			f.content, f.list = made.Content, made.List
			return f, nil
		}
	}
	var rows []byte
	err := c.Gaps.fetch(n, func() (err error) {
		rows, err = recut(ctx, c.From, c.cutterFor(ctx, n), n)
		return err
	})
	if err != nil {
		return nil, err
	}
	return c.fileOf(ctx, n, rows)
}

// fileOf returns the copy of a file whose data the present commit has stored as these rows.
func (c *copying) fileOf(ctx context.Context, n *Node, rows []byte) (*copiedFile, error) {
	f, made := &copiedFile{}, *n
	f.needs.addRows(rows)
	err := made.replaceRows(ctx, f.needs.Into(c.To), rows)
	f.content, f.list = made.Content, made.List
	return f, err
}

// replaceRows is SetRows for a copy. A node with a chunk list keeps that form where a backup would choose it.
func (n *Node) replaceRows(ctx context.Context, sink Sink, rows []byte) error {
	if len(n.List) > 0 {
		return n.SetRowsApart(ctx, sink, rows)
	}
	return n.SetRows(ctx, sink, rows)
}

// recut stores a file as a backup would, so that later backups into that vault share its chunks.
func recut(ctx context.Context, from Source, store func(context.Context, io.Reader) (Content, error), n *Node) ([]byte, error) {
	if len(n.Content) == RowSize { // most files, which need no goroutine
		var content Content
		err := Chunks(ctx, from, n, func(_ Row, plain []byte) (err error) {
			content, err = store(ctx, bytes.NewReader(plain))
			return err
		})
		return content.Rows, err
	}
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
