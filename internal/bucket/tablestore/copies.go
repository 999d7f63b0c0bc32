package tablestore

import (
	"cmp"
	"context"
	"slices"

	"holdfast/internal/bucket/table"
)

// stepWeight is the weight of rows from which a series of changes goes on in another transaction. The largest row
// still fits behind it.
const stepWeight = 512 << 10

// copies is content that was appended again. It must be closed.
type copies struct {
	*upload
	index map[table.Chunk]int // of the original in the upload
}

// appendAgain copies those chunks of some rows that lie in the chosen logs.
func (e *epoch) appendAgain(ctx context.Context, from table.Reader, rows []table.Row, chosen func(log uint64) bool) (copies, error) {
	var chunks []table.Chunk
	for _, row := range rows {
		for _, c := range row.Chunks {
			if chosen(c.Log) {
				chunks = append(chunks, c)
			}
		}
	}
	slices.SortFunc(chunks, func(a, b table.Chunk) int { // neighbours are fetched together
		return cmp.Or(cmp.Compare(a.Log, b.Log), cmp.Compare(a.Record, b.Record), cmp.Compare(a.Offset, b.Offset))
	})
	chunks = slices.Compact(chunks)
	c := copies{&upload{store: e.store, epoch: e}, map[table.Chunk]int{}}
	err := from.Read(ctx, chunks, func(i int, plain []byte) error {
		c.index[chunks[i]] = i
		return c.Add(ctx, plain)
	})
	if err != nil {
		c.Close()
	}
	return c, err
}

// replace returns a row that names the copies in place of their originals. Placed is what the transaction says of the upload.
func (c copies) replace(row table.Row, placed []table.Chunk) (_ table.Row, changed bool) {
	row.Chunks = slices.Clone(row.Chunks)
	for i, chunk := range row.Chunks {
		if n, ok := c.index[chunk]; ok {
			row.Chunks[i], changed = placed[n], true
		}
	}
	return row, changed
}
