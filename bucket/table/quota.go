package table

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
)

// ErrQuota says that a transaction would have raised the content of some rows above their Quota. Nothing was changed.
var ErrQuota = errors.New("this would exceed the bucket's quota; delete objects, old versions or unfinished uploads, " +
	"or ask the gateway's owner for a larger quota")

// Quota limits the content of a group of rows: those whose keys are the same up to their first zero byte.
type Quota struct {
	Limit, Used int64 // bytes of plaintext
	// Uncounted is the key from which Used lacks the rows. It is empty once the first count has ended.
	Uncounted []byte
}

// Room returns how many more bytes fit.
func (q Quota) Room() int64 { return max(0, q.Limit-q.Used) }

// QuotaKey returns the key of the row with a group's Quota. A group is named by its keys' beginning, with the zero byte.
func QuotaKey(group []byte) []byte { return append([]byte{'q'}, group...) }

// IsQuotaKey reports whether a key can come from QuotaKey.
func IsQuotaKey(key []byte) bool {
	return len(key) > 2 && key[0] == 'q' && bytes.IndexByte(key, 0) == len(key)-1
}

// Row returns the row of a group's Quota. Its size does not depend on Used, so a deletion needs no room for it.
func (q Quota) Row(group []byte) Row {
	value := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(q.Limit)), uint64(max(0, q.Used)))
	return Row{Key: QuotaKey(group), Value: append(value, q.Uncounted...)}
}

// QuotaOf returns nil if a group has no Quota. A row that is too short counts as none, so it can stop no rewind.
func QuotaOf(v View, group []byte) (*Quota, error) {
	row, _, err := v.Get(QuotaKey(group))
	if err != nil || len(row.Value) < 16 {
		return nil, err
	}
	return &Quota{int64(binary.BigEndian.Uint64(row.Value)), int64(binary.BigEndian.Uint64(row.Value[8:])), row.Value[16:]}, nil
}

type quotaKey struct{}

// WithinQuota marks the transactions that may end with ErrQuota. All others are only counted.
func WithinQuota(ctx context.Context) context.Context {
	return context.WithValue(ctx, quotaKey{}, true)
}

// HeedsQuota reports whether a context comes from WithinQuota.
func HeedsQuota(ctx context.Context) bool { return ctx.Value(quotaKey{}) != nil }
