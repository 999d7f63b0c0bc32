package bucketcopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/seal"
)

// ErrDiffers says that the destination does not give back what was copied into it.
var ErrDiffers = errors.New("the copy differs from its original")

// readChunks is how many chunks are read back at a time.
const readChunks = 1 << 14

// ReadBack is how far a copy has been read back.
type ReadBack struct {
	Bytes   int64  // of content, in this run
	NextLog uint64 // the content in all earlier logs of the destination has been compared
}

// comparison reads content of the destination, and compares it with the IDs that the source has for it.
type comparison struct {
	ReadBack
	to    table.Reader
	keys  seal.Keys // the source's
	since uint64
	want  map[table.Chunk]seal.ChunkID
}

func newComparison(to table.Reader, keys seal.Keys, since uint64) *comparison {
	return &comparison{ReadBack: ReadBack{NextLog: since}, to: to, keys: keys, since: since, want: map[table.Chunk]seal.ChunkID{}}
}

// bucket compares every row of a bucket. Only those that the copy has reported as lost may be missing.
func (c *comparison) bucket(ctx context.Context, from table.Reader, done Outcome) error {
	lacking, there := int64(0), tablestore.Paged(ctx, c.to)
	for row, err := range rowsOf(tablestore.Paged(ctx, from), bucket.Prefix(done.Name)) {
		if err != nil {
			return err
		}
		got, found, err := there.Get(row.Key)
		if err == nil && (!found || !bytes.Equal(got.Value, row.Value)) {
			lacking++
		} else if err == nil {
			err = c.content(ctx, row, got)
		}
		if err != nil {
			return err
		}
	}
	if lacking != done.lacking {
		return fmt.Errorf("%w: %d rows are missing or different", ErrDiffers, lacking)
	}
	return c.flush(ctx)
}

func (c *comparison) content(ctx context.Context, original, got table.Row) error {
	if len(original.Chunks) != len(got.Chunks) {
		return fmt.Errorf("%w: row %q", ErrDiffers, got.Key)
	}
	for i, chunk := range got.Chunks {
		if chunk.Log >= c.since {
			c.want[chunk] = original.Chunks[i].ID
		}
	}
	if len(c.want) < readChunks {
		return nil
	}
	return c.flush(ctx)
}

func (c *comparison) flush(ctx context.Context) error {
	defer clear(c.want)
	chunks := make([]table.Chunk, 0, len(c.want))
	for chunk := range c.want {
		chunks = append(chunks, chunk)
	}
	slices.SortFunc(chunks, byPlace)
	return c.to.Read(ctx, chunks, func(i int, plain []byte) error {
		if c.keys.ID(seal.KindData, plain) != c.want[chunks[i]] {
			return fmt.Errorf("%w: content in log %d", ErrDiffers, chunks[i].Log)
		}
		c.Bytes, c.NextLog = c.Bytes+int64(len(plain)), max(c.NextLog, chunks[i].Log+1)
		return nil
	})
}
