package prefixquota

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

// ErrExceeded says that a transaction would have raised a prefix above its limit. Nothing was changed.
var ErrExceeded = errors.New("this would exceed the quota of this prefix; delete objects, old versions or unfinished uploads, " +
	"or ask the gateway's owner for a larger quota")

// Limits that are no sizes.
const (
	Unlimited int64 = math.MaxInt64
	Unset     int64 = -1
)

// Place is a top-level prefix of a bucket. As the owner of a limit, the empty prefix stands for each one.
type Place struct{ Bucket, Prefix string }

// PlaceOf returns the Place of an object. One without a slash has the empty prefix, and no quota.
func PlaceOf(name, key string) Place { return Place{name, bucket.TopPrefix(key)} }

// key has the form of a quota's key, which every release leaves out of rewinds.
func (p Place) key() []byte { return table.QuotaKey([]byte("p" + p.Bucket + "/" + p.Prefix + "\x00")) }

// Limit is the bytes that a Place may hold, Unlimited or Unset.
type Limit struct {
	Place
	Bytes int64
}

// Save stores the limit, or removes it if it is Unset.
func (l Limit) Save(tx table.Tx) {
	if l.Bytes < 0 {
		tx.Delete(l.key())
		return
	}
	tx.Put(table.Row{Key: l.key(), Value: binary.BigEndian.AppendUint64(nil, uint64(l.Bytes))})
}

func bytesIn(row table.Row) int64 {
	if len(row.Value) != 8 {
		return Unset
	}
	return max(Unset, int64(binary.BigEndian.Uint64(row.Value)))
}

// LimitOf returns the limit that applies to a Place: its own, that of each prefix, or Unlimited.
func LimitOf(v table.View, p Place) (int64, error) {
	if p.Prefix == "" {
		return Unlimited, nil
	}
	for _, owner := range []Place{p, {Bucket: p.Bucket}} {
		if row, _, err := v.Get(owner.key()); err != nil || bytesIn(row) != Unset {
			return bytesIn(row), err
		}
	}
	return Unlimited, nil
}

// Limits returns those that are set in a bucket, in the order of their prefixes.
func Limits(v table.View, name string) (all []Limit, _ error) {
	from := strings.TrimSuffix(string(Place{Bucket: name}.key()), "\x00")
	for row, err := range v.Scan([]byte(from)) {
		prefix, ours := strings.CutPrefix(string(row.Key), from)
		if err != nil || !ours {
			return all, err
		}
		if size := bytesIn(row); size != Unset {
			all = append(all, Limit{Place{name, strings.TrimSuffix(prefix, "\x00")}, size})
		}
	}
	return all, nil
}

type placeKey struct{}

// Within marks the transactions that may end with ErrExceeded for a Place. All others are only counted.
func Within(ctx context.Context, p Place) context.Context {
	return context.WithValue(ctx, placeKey{}, p)
}

// Heeded returns what Within was given, or the zero Place.
func Heeded(ctx context.Context) Place {
	p, _ := ctx.Value(placeKey{}).(Place)
	return p
}
