package drill

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/vault/buckettree"
	"holdfast/internal/vault/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/snapshot"
)

// AllBuckets stands for every bucket in a Failure.
const AllBuckets = "*"

// buckets makes a source of each bucket, unless the plan chooses snapshots. Done closes them, also after an error.
func (r *reading) buckets(ctx context.Context) (all []source, done func(), err error) {
	if r.Filter.Chooses() || !r.catalog.HasBuckets() {
		return nil, func() {}, nil
	}
	t, err := bucketview.Open(ctx, r.catalog.Replica, r.out.Standing)
	if err != nil {
		if ctx.Err() == nil && !errors.Is(err, tablestore.ErrNoTable) {
			r.out.fail(catalog.Snapshot{Bucket: AllBuckets}, "/", err)
		}
		return nil, func() {}, context.Cause(ctx)
	}
	if t.Doubt != nil {
		r.out.fail(catalog.Snapshot{Bucket: AllBuckets}, "/", fmt.Errorf("%w: %w", t.Doubt, object.ErrOutOfReach))
	}
	var trees []*buckettree.Tree
	done = func() {
		for _, tree := range trees {
			tree.Close()
		}
		t.Close()
	}
	names, err := t.Names(ctx)
	for _, name := range names {
		tree, snap, err := t.Tree(ctx, name)
		if err != nil {
			return nil, done, err
		}
		o := snapshot.RestoreOptions{Target: filepath.Join(r.target, "buckets", name), NoLink: true}
		trees, all, r.out.Buckets = append(trees, tree), append(all, source{snap, o, tree.Lend()}), append(r.out.Buckets, name)
		r.out.TotalFiles, r.out.TotalBytes = r.out.TotalFiles+tree.Stats.Files, r.out.TotalBytes+tree.Stats.Bytes
	}
	return all, done, err
}
