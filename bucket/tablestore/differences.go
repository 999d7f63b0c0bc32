package tablestore

import (
	"bytes"
	"context"
	"iter"
	"slices"

	"holdfast/bucket/table"
)

// A Scan of Paged reads pages that double up to these limits.
const (
	pageRows   = 1024
	pageWeight = 1 << 20
)

// Paged returns a View for long walks. It holds no state of the table while it yields, so it may see changes that
// are made meanwhile. It ends with ctx.
func Paged(ctx context.Context, r table.Reader) table.View {
	return paged(func(read func(table.View) error) error { return r.View(ctx, read) })
}

type paged func(read func(table.View) error) error

func (view paged) Get(key []byte) (row table.Row, found bool, err error) {
	err = view(func(v table.View) (err error) {
		row, found, err = v.Get(key)
		return err
	})
	return row, found, err
}

func (view paged) Scan(from []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for next, most := from, 8; ; most = min(2*most, pageRows) {
			page, err := view.page(next, most)
			if err != nil {
				yield(table.Row{}, err)
			}
			if err != nil || len(page) == 0 {
				return
			}
			for _, row := range page {
				if !yield(row, nil) {
					return
				}
			}
			next = append(slices.Clip(page[len(page)-1].Key), 0)
		}
	}
}

func (view paged) page(from []byte, most int) (page []table.Row, err error) {
	err = view(func(v table.View) error {
		var sum int64
		for row, err := range v.Scan(from) {
			if page, sum = append(page, row), sum+weight(row); err != nil || len(page) == most || sum >= pageWeight {
				return err
			}
		}
		return nil
	})
	return page, err
}

// Difference is a key whose row is not the same in two tables. A row without a key is missing.
type Difference struct{ Then, Now table.Row }

// Differences compares the rows that have each prefix, in the order of their keys. It leaves out quotas, whose counts
// belong to their own table. Nothing follows an error.
//
// SPEC: Two rows are the same if their values and the IDs of their chunks are, wherever those are stored.
func Differences(ctx context.Context, then, now table.Reader, prefixes ...[]byte) iter.Seq2[Difference, error] {
	return func(yield func(Difference, error) bool) {
		for _, prefix := range prefixes {
			for d, err := range differences(ctx, then, now, prefix) {
				if !table.IsQuotaKey(d.Then.Key) && !table.IsQuotaKey(d.Now.Key) && !yield(d, err) || err != nil {
					return
				}
			}
		}
	}
}

func differences(ctx context.Context, then, now table.Reader, prefix []byte) iter.Seq2[Difference, error] {
	return func(yield func(Difference, error) bool) {
		a, stopA := iter.Pull2(Paged(ctx, then).Scan(prefix))
		defer stopA()
		b, stopB := iter.Pull2(Paged(ctx, now).Scan(prefix))
		defer stopB()
		var failure error
		next := func(pull func() (table.Row, error, bool)) table.Row {
			row, err, _ := pull()
			if err != nil {
				failure = err
			}
			if !bytes.HasPrefix(row.Key, prefix) {
				return table.Row{}
			}
			return row
		}
		for old, present := next(a), next(b); failure == nil && (old.Key != nil || present.Key != nil); {
			var d Difference
			switch order := bytes.Compare(old.Key, present.Key); {
			case order == 0:
				d, old, present = Difference{old, present}, next(a), next(b)
			case present.Key == nil || old.Key != nil && order < 0:
				d.Then, old = old, next(a)
			default:
				d.Now, present = present, next(b)
			}
			if !d.same() && !yield(d, nil) {
				return
			}
		}
		if failure != nil {
			yield(Difference{}, failure)
		}
	}
}

func (d Difference) same() bool {
	return d.Then.Key != nil && d.Now.Key != nil && bytes.Equal(d.Then.Value, d.Now.Value) &&
		slices.EqualFunc(d.Then.Chunks, d.Now.Chunks, func(a, b table.Chunk) bool { return a.ID == b.ID })
}

// Differs reports whether there is a row, and it is not the same on both sides.
func (d Difference) Differs() bool { return d.Key() != nil && !d.same() }

// Key returns that of either row.
func (d Difference) Key() []byte {
	if d.Then.Key != nil {
		return d.Then.Key
	}
	return d.Now.Key
}

func (d Difference) weight() int64 { return weight(d.Then) + weight(d.Now) }
