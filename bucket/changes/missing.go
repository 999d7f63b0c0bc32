package changes

import (
	"context"
	"fmt"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Missing returns the repairs that bring back the objects which were current at a time, and whose keys have no current
// version in a store. The errors are those of Diff.
func (src Source) Missing(ctx context.Context, p Place, at time.Time, store *tablestore.Store) (*Repairs, error) {
	past, err := tablestore.SelectAt(ctx, src.Ledger, at, src.Dir, bucket.Select(p.Bucket, p.Prefixes...))
	if err != nil {
		return nil, err
	}
	r := &Repairs{Past: past}
	if err := anyHas(ctx, p.Bucket, past); err != nil {
		r.Close()
		return nil, fmt.Errorf("at that time: %w", err)
	}
	r.All = func(yield func(Repair, error) bool) {
		for d, err := range tablestore.Differences(ctx, past, store, p.currentRows()...) {
			s, ok := p.subjectOf(d)
			var repair Repair
			gone := err == nil && ok && d.Now.Key == nil
			if gone && (!s.Setting || string(d.Key()) == string(bucket.SettingsKey(p.Bucket))) {
				m := missing{s, tablestore.Paged(ctx, past), store.Transactions() + 1, src.Ledger.Now()}
				err = store.View(ctx, func(v table.View) (err error) { repair, err = m.repair(v); return err })
			}
			idle := err == nil && len(repair.Rows) == 0 && repair.Conflict == ""
			stopped := !idle && !yield(repair, err)
			if stopped || err != nil {
				return
			}
		}
	}
	return r, nil
}

// missing is an object, or the bucket itself, that only the past has.
type missing struct {
	bucket.Subject
	past   table.View
	number uint64 // of the next transaction
	now    time.Time
}

// SPEC: A key without any version gets its versions of that time. Otherwise the object becomes a new version.
func (m missing) repair(v table.View) (r Repair, err error) {
	r.Subject = m.Subject
	if _, back, err := v.Get(m.RowKey()); back || err != nil {
		return r, err
	}
	if r.seen, err = m.Rows(v); err != nil {
		return r, err
	}
	old, err := m.Rows(m.past)
	if err != nil {
		return r, err
	}
	if r.aimAt(byKey(old)); m.Setting {
		r.Settings, _, err = bucket.Reverted(m.Bucket, old[0], nil)
		return r, err
	}
	b, err := present(v, m.Bucket)
	if err != nil {
		return r, err
	}
	if b != nil && (len(r.seen) > 0 || r.Fits(b) != nil) {
		err = m.renew(&r, b, old[0])
	} else {
		err = r.addParts(func(o *bucket.Object) ([]table.Row, error) { return o.PartsIn(m.past) })
	}
	return r, err
}

func (m missing) renew(r *Repair, b *bucket.Bucket, current table.Row) error {
	o, err := bucket.VersionIn(current)
	var marker *bucket.Object
	if err == nil && len(r.seen) > 0 {
		marker, err = bucket.VersionIn(r.seen[0])
	}
	if err != nil {
		return err
	}
	r.Rows = nil
	r.aimAt(byKey(b.Renewed(*o, marker, m.number, m.now)))
	return r.addParts(func(written *bucket.Object) ([]table.Row, error) {
		if written.Current() {
			return o.PartsIn(m.past)
		}
		return written.PartsIn(m.past)
	})
}
