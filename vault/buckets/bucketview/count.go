package bucketview

import (
	"context"
	"iter"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/locked"
	"holdfast/bucket/roots"
	"holdfast/vault/datakind"
)

// Counts has the number of items of each kind that is in the buckets.
type Counts map[datakind.Kind]int64

// Count reads the rows of every version, and no content. A locked version counts also as a bucket object, unless it was dropped.
func Count(ctx context.Context, set *locked.Set) (Counts, error) {
	n := Counts{}
	for v, err := range Versions(ctx, set) {
		if err != nil {
			return nil, err
		}
		if v.State != locked.Dropped {
			n[datakind.BucketObjects]++
		}
		if v.Locked {
			n[datakind.LockedVersions]++
		}
	}
	all, err := roots.List(ctx, set)
	n[datakind.IPFSRoots] = int64(len(all))
	return n, err
}

// Versions yields every version of the buckets that S3 clients can reach. Nothing follows an error.
func Versions(ctx context.Context, set *locked.Set) iter.Seq2[locked.Version, error] {
	return func(yield func(locked.Version, error) bool) {
		names, err := set.Names(ctx)
		if err != nil {
			yield(locked.Version{}, err)
			return
		}
		for _, name := range slices.DeleteFunc(names, bucket.Internal) {
			for v, err := range set.AllVersions(ctx, name) {
				if !yield(v, err) || err != nil {
					return
				}
			}
		}
	}
}

// Count is that of the Table and its holds.
func (t *Table) Count(ctx context.Context) (Counts, error) {
	set, err := t.Locked(ctx)
	if err != nil {
		return nil, err
	}
	return Count(ctx, set)
}
