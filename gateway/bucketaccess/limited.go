package bucketaccess

import (
	"bytes"
	"context"
	"errors"
	"iter"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Limited returns an earlier table as a rewind of all buckets would leave it, and writes nothing. It follows the
// changes of the present one, which counts as empty while it cannot be read.
func Limited(past, present table.Reader) table.Reader { return limitedTable{past, present} }

type limitedTable struct {
	table.Reader
	present table.Reader
}

func (t limitedTable) View(ctx context.Context, read func(table.View) error) error {
	present := tablestore.Paged(ctx, t.present)
	if t.present.View(ctx, func(table.View) error { return nil }) != nil {
		present = emptyTable{}
	}
	return t.Reader.View(ctx, func(past table.View) error {
		return read(&limitedView{past: past, present: present})
	})
}

type limitedView struct {
	past, present table.View
	last          *limitedBucket
}

// limitedBucket has a Guard that has seen the rows which say who may use a bucket.
type limitedBucket struct {
	name     string
	guard    *Guard // nil if the past has no such bucket, or garbage
	settings map[string]table.Row
}

func documentKey(name string, d bucket.Document) []byte {
	return bucket.DocumentRow(name, d, []byte{}).Key
}

// bucketOf returns the bucket to which a row belongs.
func (v *limitedView) bucketOf(key []byte) (*limitedBucket, error) {
	name := bucket.NameOf(key)
	if v.last != nil && v.last.name == name {
		return v.last, nil
	}
	b, err := v.open(name)
	v.last = b
	return b, err
}

func (v *limitedView) open(name string) (*limitedBucket, error) {
	b := &limitedBucket{name: name, settings: map[string]table.Row{}}
	then, err := openIfSound(v.past, name)
	if then == nil {
		return b, err
	}
	if b.guard, err = guardOf(then, v.present); err != nil {
		return nil, err
	}
	for _, key := range [][]byte{bucket.SettingsKey(name), documentKey(name, bucket.Policy), documentKey(name, bucket.PublicAccess)} {
		row, _, err := v.past.Get(key)
		if err == nil {
			row, err = v.limit(b, key, row)
		}
		if err != nil {
			return nil, err
		}
		b.settings[string(key)] = row
	}
	return b, nil
}

// limit takes and returns a row without a key for one that is missing.
func (v *limitedView) limit(b *limitedBucket, key []byte, past table.Row) (table.Row, error) {
	if row, isKnown := b.settings[string(key)]; isKnown {
		return row, nil
	}
	if b.guard == nil || table.IsQuotaKey(key) {
		return past, nil
	}
	now, _, err := v.present.Get(key)
	if err != nil {
		return table.Row{}, err
	}
	d := tablestore.Difference{Then: past, Now: now}
	if !d.Differs() {
		return past, nil
	}
	row, err := b.guard.Limit(d)
	if errors.Is(err, bucket.ErrFormat) { // garbage opens nothing, and its reader reports it
		return past, nil
	}
	return row, err
}

func (v *limitedView) Get(key []byte) (table.Row, bool, error) {
	b, err := v.bucketOf(key)
	if err != nil {
		return table.Row{}, false, err
	}
	row, _, err := v.past.Get(key)
	if err != nil {
		return table.Row{}, false, err
	}
	row, err = v.limit(b, key, row)
	return row, row.Key != nil, err
}

func (v *limitedView) Scan(from []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range v.candidates(from) {
			var b *limitedBucket
			if err == nil {
				b, err = v.bucketOf(row.Key)
			}
			if err == nil {
				row, err = v.limit(b, row.Key, row)
			}
			if err != nil {
				yield(table.Row{}, err)
				return
			}
			exists := len(row.Value) > 0 || !bucket.SetsAccess(row.Key)
			if row.Key != nil && exists && !yield(row, nil) {
				return
			}
		}
	}
}

// candidates yields the rows of the past, and an empty one in the place of each public access block that it lacks:
// that is the only row which a Guard can add.
func (v *limitedView) candidates(from []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		due := blockFrom(from)
		for row, err := range v.past.Scan(from) {
			if err != nil {
				yield(row, err)
				return
			}
			isLacking := due != nil && bytes.Compare(due, row.Key) < 0
			if isLacking && !yield(table.Row{Key: due}, nil) {
				return
			}
			if !yield(row, nil) {
				return
			}
			if due = blockFrom(row.Key); bytes.Equal(due, row.Key) {
				due = nil
			}
		}
		if due != nil {
			yield(table.Row{Key: due}, nil)
		}
	}
}

// blockFrom returns the key of the public access block of a key's bucket, or nil if that sorts before the key.
func blockFrom(key []byte) []byte {
	name := bucket.NameOf(key)
	block := documentKey(name, bucket.PublicAccess)
	if name == "" || bytes.Compare(block, key) < 0 {
		return nil
	}
	return block
}
