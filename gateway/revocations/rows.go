package revocations

import (
	"bytes"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

const (
	// rowPrefix, followed by a record, is the key of that record's row. Alone it is the key of the stamp, which is drawn
	// anew with each change. So one look tells a reader whether it has all records.
	rowPrefix = "k"

	rowsAtOnce = 500 // in one transaction
)

// Store is the writer of a table. Revocations may use its reserve, so that a full vault takes them too.
type Store interface {
	table.Reader
	UpdateVital(context.Context, func(table.Tx) error) error
}

// OpenNewest reads only the records, from the newest state that can be used. It keeps its files in a new folder in dir.
func OpenNewest(ctx context.Context, l tablestore.Ledger, dir string) (*tablestore.Snapshot, error) {
	return tablestore.SalvageNewest(ctx, l, dir, table.Selection{Prefixes: [][]byte{[]byte(rowPrefix)}})
}

// Read returns the records in a table.
func Read(ctx context.Context, from table.Reader) (accesskeys.Book, error) {
	var records []string
	for row, err := range tablestore.Paged(ctx, from).Scan([]byte(rowPrefix)) {
		if err != nil {
			return accesskeys.Book{}, err
		}
		record, found := bytes.CutPrefix(row.Key, []byte(rowPrefix))
		if !found {
			break
		}
		records = append(records, string(record))
	}
	return accesskeys.NewBook(records...), nil
}

func readStamp(ctx context.Context, from table.Reader) (string, error) {
	row, _, err := tablestore.Paged(ctx, from).Get([]byte(rowPrefix))
	return string(row.Value), err
}

// Write adds the records that a table lacks, and returns when they are durable. If there are any, it also drops
// the revocations whose keys have all ended.
func Write(ctx context.Context, to Store, b accesskeys.Book, now time.Time) error {
	stored, err := Read(ctx, to)
	if err != nil {
		return err
	}
	missing := b.Without(stored).At(now)
	if missing.IsEmpty() {
		return nil
	}
	err = changeRows(ctx, to, missing, func(tx table.Tx, key []byte) { tx.Put(table.Row{Key: key, Value: []byte{1}}) })
	if err != nil {
		return err
	}
	return changeRows(ctx, to, stored.Without(stored.At(now)), table.Tx.Delete)
}

func changeRows(ctx context.Context, to Store, b accesskeys.Book, change func(tx table.Tx, key []byte)) error {
	for some := range slices.Chunk(b.Records(), rowsAtOnce) {
		err := to.UpdateVital(ctx, func(tx table.Tx) error {
			for _, record := range some {
				change(tx, []byte(rowPrefix+record))
			}
			tx.Put(table.Row{Key: []byte(rowPrefix), Value: []byte(rand.Text())})
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
