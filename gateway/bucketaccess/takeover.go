package bucketaccess

import (
	"context"
	"iter"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// stepBytes limits the values of one transaction.
const stepBytes = 256 << 10

// CloseAgain limits a bucket that a takeover has rewound by the table as it was before. That may be nil if it cannot
// be read, and then counts as empty. No client may write meanwhile.
func CloseAgain(ctx context.Context, s *tablestore.Store, former table.Reader, rewound *bucket.Bucket) (Closed, error) {
	if former == nil {
		former = emptyTable{}
	}
	g, err := guardOf(rewound, tablestore.Paged(ctx, former))
	if err != nil {
		return Closed{}, err
	}
	var step []tablestore.Difference
	size := 0
	for d, err := range tablestore.Differences(ctx, s, former, bucket.Prefix(rewound.Name)) {
		if err != nil {
			return Closed{}, err
		}
		row, err := g.Limit(d)
		if err != nil {
			return Closed{}, err
		}
		if change := (tablestore.Difference{Then: row, Now: d.Then}); change.Differs() {
			step = append(step, change)
			size += len(change.Key()) + len(row.Value) + 64*len(row.Chunks)
		}
		if size > stepBytes {
			if err := writeValues(ctx, s, step); err != nil {
				return Closed{}, err
			}
			step = nil
			size = 0
		}
	}
	return g.Closed, writeValues(ctx, s, step)
}

// writeValues gives each row the value of Then, and leaves it the content that the transaction finds.
func writeValues(ctx context.Context, s *tablestore.Store, step []tablestore.Difference) error {
	if len(step) == 0 {
		return nil
	}
	return s.UpdateVital(table.WithAuthor(ctx, table.Author{ID: table.ByRewind}), func(tx table.Tx) error {
		for _, d := range step {
			if d.Then.Key == nil {
				tx.Delete(d.Now.Key)
				continue
			}
			row, _, err := tx.Get(d.Then.Key)
			if err != nil {
				return err
			}
			tx.Put(table.Row{Key: d.Then.Key, Value: d.Then.Value, Chunks: row.Chunks})
		}
		return nil
	})
}

type emptyTable struct{}

func (t emptyTable) View(_ context.Context, read func(table.View) error) error { return read(t) }
func (emptyTable) Get([]byte) (table.Row, bool, error)                         { return table.Row{}, false, nil }
func (emptyTable) Scan([]byte) iter.Seq2[table.Row, error] {
	return func(func(table.Row, error) bool) {}
}

func (emptyTable) Read(context.Context, []table.Chunk, func(int, []byte) error) error {
	return table.ErrLost
}
