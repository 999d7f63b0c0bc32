package tablestore

import (
	"bytes"
	"context"
	"slices"

	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
)

// countWeight is how much of the table one transaction of a first count reads.
const countWeight = 1 << 20

// meter is what a transaction has added to the content of one group of rows.
type meter struct {
	group []byte
	quota *table.Quota // nil if the group has none
	added int64
}

func contentSize(r table.Row) (size int64) {
	for _, c := range r.Chunks {
		size += int64(c.Size)
	}
	return size
}

// measure is called before each change.
//
// SPEC: Every transaction that changes the content of a bucket with a quota also changes its count.
func (t *tx) measure(c *change) error {
	group := c.Key[:bytes.IndexByte(c.Key, 0)+1]
	if len(group) < 2 {
		return nil
	}
	i := slices.IndexFunc(t.meters, func(m meter) bool { return bytes.Equal(m.group, group) })
	if i < 0 {
		q, err := table.QuotaOf(t, group)
		if err != nil {
			return err
		}
		i, t.meters = len(t.meters), append(t.meters, meter{group: group, quota: q})
	}
	m := &t.meters[i]
	if m.quota == nil || len(m.quota.Uncounted) > 0 && bytes.Compare(c.Key, m.quota.Uncounted) >= 0 {
		return nil
	}
	old, _, err := t.Get(c.Key)
	m.added += contentSize(c.Row) - contentSize(old)
	return err
}

// saveMeters makes a transaction's last changes.
func (t *tx) saveMeters(limited bool) {
	for _, m := range t.meters {
		if m.added == 0 || t.err != nil {
			continue
		}
		// During the first count even a deletion can add, by moving a version into the rows that are counted.
		if limited && len(m.quota.Uncounted) == 0 && m.added > m.quota.Room() {
			t.err = table.ErrQuota
			return
		}
		m.quota.Used += m.added
		t.Put(m.quota.Row(m.group))
	}
}

// SetQuota limits the content of a group of rows; a negative limit removes its quota. A new quota is counted while
// writes go on, and the same call finishes an interrupted count. It works in a full vault too.
func (s *Store) SetQuota(ctx context.Context, group []byte, limit int64) error {
	if limit < 0 {
		return s.UpdateVital(ctx, func(t table.Tx) error { t.Delete(table.QuotaKey(group)); return nil })
	}
	for counted := false; !counted; {
		err := s.UpdateVital(ctx, func(t table.Tx) error {
			q, err := table.QuotaOf(t, group)
			if err != nil {
				return err
			}
			if q == nil {
				q = &table.Quota{Uncounted: group}
			}
			if len(q.Uncounted) > 0 {
				err = countOn(t, group, q)
			}
			q.Limit, counted = limit, len(q.Uncounted) == 0
			t.Put(q.Row(group))
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// countOn adds the next rows to a first count.
func countOn(v table.View, group []byte, q *table.Quota) error {
	var read int64
	for row, err := range v.Scan(q.Uncounted) {
		if err != nil {
			return err
		}
		if !bytes.HasPrefix(row.Key, group) {
			break
		}
		if read >= countWeight {
			q.Uncounted = row.Key
			return nil
		}
		q.Used, read = q.Used+contentSize(row), read+weight(row)
	}
	q.Uncounted = nil
	return nil
}

func (t *tx) changedKeys(yield func([]byte) bool) {
	for _, c := range t.changes {
		if !yield(c.Key) {
			return
		}
	}
}

// PrefixUsed returns what a prefix with a quota holds at least. It is exact after the epoch's first write that heeds that quota.
func (s *Store) PrefixUsed(p prefixquota.Place) int64 {
	if e := s.epoch.Load(); e != nil {
		return e.prefixes.Used(p)
	}
	return 0
}
