package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/tablestore"
	"holdfast/snapshot/restorer"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/object"
)

// AllBuckets stands for every bucket in a Failure.
const AllBuckets = "*"

// buckets makes a source of each bucket, unless the plan chooses snapshots. Done closes them, also after an error.
func (r *reading) buckets(ctx context.Context) (all []source, done func(), err error) {
	for _, k := range datakind.InBuckets() {
		r.out.Kinds.Handle(k, 0)
	}
	if r.Filter.Chooses() && r.catalog.HasBuckets() {
		r.out.Kinds.Leave(whyChosen, datakind.InBuckets()...)
	}
	if r.Filter.Chooses() || !r.catalog.HasBuckets() {
		return nil, func() {}, nil
	}
	t, err := bucketview.OpenWithHolds(ctx, r.catalog.Replica, r.out.Standing)
	if err != nil {
		if ctx.Err() == nil && !errors.Is(err, tablestore.ErrNoTable) {
			r.out.fail(catalog.Snapshot{Bucket: AllBuckets}, "/", err)
			r.out.Kinds.Leave("the buckets cannot be read", datakind.InBuckets()...)
		}
		return nil, func() {}, context.Cause(ctx)
	}
	var trees []*buckettree.Tree
	done = func() {
		for _, tree := range trees {
			tree.Close()
		}
		t.Close()
	}
	names, err := r.bucketNames(ctx, t)
	for _, name := range names {
		tree, snap, err := t.TreeWith(ctx, name, buckettree.LockedVersions)
		if err != nil {
			return nil, done, err
		}
		o := restorer.Options{Target: filepath.Join(r.target, "buckets", name), NoLink: true}
		trees, all, r.out.Buckets = append(trees, tree), append(all, source{snap, o, tree.Lend()}), append(r.out.Buckets, name)
		r.out.TotalFiles, r.out.TotalBytes = r.out.TotalFiles+tree.Stats.Files, r.out.TotalBytes+tree.Stats.Bytes
		r.countVersions(tree)
	}
	return all, done, err
}

// bucketNames also counts the IPFS roots, whose blocks are the objects of a bucket. It fails the drill if the list may lack something.
func (r *reading) bucketNames(ctx context.Context, t *bucketview.Table) ([]string, error) {
	set, err := t.Locked(ctx)
	if err != nil {
		return nil, err
	}
	if doubt := cmp.Or(t.Doubt, set.Doubt); doubt != nil {
		r.out.fail(catalog.Snapshot{Bucket: AllBuckets}, "/", fmt.Errorf("%w: %w", doubt, object.ErrOutOfReach))
	}
	kept, err := roots.List(ctx, t)
	if err != nil {
		return nil, err
	}
	r.out.Kinds.Handle(datakind.IPFSRoots, int64(len(kept)))
	return set.Names(ctx)
}

func (r *reading) countVersions(tree *buckettree.Tree) {
	if bucket.Internal(tree.Bucket) {
		return
	}
	r.out.Kinds.Add(datakind.BucketObjects, tree.Stats.Files-tree.Versions.Added)
	r.out.Kinds.Add(datakind.LockedVersions, tree.Versions.Locked)
	if tree.Versions.LeftOut > 0 {
		r.out.Kinds.Leave("holdfast check --read-data reads the older versions", datakind.BucketObjects)
	}
}

// kindAt returns the kind of data that a path of a source is.
func kindAt(snap catalog.Snapshot, path string) datakind.Kind {
	switch {
	case snap.Bucket == "":
		return snap.Kind()
	case snap.Bucket == roots.Bucket:
		return datakind.IPFSRoots
	case strings.HasPrefix(path, "/"+buckettree.VersionsFolder+"/"):
		return datakind.LockedVersions
	}
	return datakind.BucketObjects
}
