package bucketcopy

import (
	"bytes"
	"context"
	"iter"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// rowsOf yields the rows that have a prefix. Nothing follows an error.
func rowsOf(v table.View, prefix []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range v.Scan(prefix) {
			if err == nil && !bytes.HasPrefix(row.Key, prefix) || !yield(row, err) {
				return
			}
		}
	}
}

// differences yields the rows of a bucket that differ between two vaults, with the source's as Then.
//
// SPEC: Chunk IDs differ between vaults, so two rows count as the same if their keys and values are.
func differences(ctx context.Context, from, to table.Reader, name string) iter.Seq2[tablestore.Difference, error] {
	return func(yield func(tablestore.Difference, error) bool) {
		for d, err := range tablestore.Differences(ctx, from, to, bucket.Prefix(name)) {
			same := d.Then.Key != nil && d.Now.Key != nil && bytes.Equal(d.Then.Value, d.Now.Value)
			if !same && !yield(d, err) {
				return
			}
		}
	}
}

// wanted is the source's table as the destination should have it: without the locks that stay behind.
type wanted struct {
	table.Reader
	choice Choice
}

func (w wanted) View(ctx context.Context, read func(table.View) error) error {
	return w.Reader.View(ctx, func(v table.View) error { return read(wantedView{v, w.choice}) })
}

type wantedView struct {
	table.View
	choice Choice
}

func (v wantedView) Get(key []byte) (table.Row, bool, error) {
	row, found, err := v.View.Get(key)
	return v.choice.rowFor(row), found, err
}

func (v wantedView) Scan(from []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range v.View.Scan(from) {
			if !yield(v.choice.rowFor(row), err) {
				return
			}
		}
	}
}

// noTable is the table of a vault that has no buckets yet.
type noTable struct{}

func (noTable) View(_ context.Context, read func(table.View) error) error { return read(noRows{}) }

func (noTable) Read(context.Context, []table.Chunk, func(int, []byte) error) error { return nil }

type noRows struct{}

func (noRows) Get([]byte) (table.Row, bool, error) { return table.Row{}, false, nil }

func (noRows) Scan([]byte) iter.Seq2[table.Row, error] { return func(func(table.Row, error) bool) {} }
