package bucketcopy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/vault/datakind"
)

// stopTime is how long an interrupted copy may take for its last commit.
const stopTime = 25 * time.Second

// Options say how a copy is made.
type Options struct {
	Choice
	Losses *Losses    // nil unless it is a move
	Lost   func(Loss) // is told of each item whose content cannot be read; not nil

	States []tablestore.State // held states of the source that are carried first, in this order
}

// Result is what a copy has done.
type Result struct {
	Buckets   []Outcome
	LostRoots int64
	LostLocks int64 // locked versions, in a bucket or only in a hold
	LostHeld  int64 // those of them that only a hold has
	States    CarriedStates
}

// Copy makes the buckets of a profile's vault equal to the source's, and gives locked versions their holds. It is
// that vault's gateway meanwhile. After an interruption the same call sends only what is missing.
func Copy(ctx context.Context, from *Source, to bucketvault.Config, o Options) (r Result, err error) {
	if from.Empty() {
		return r, nil
	}
	to.Writes = true
	store, err := bucketvault.OpenStore(ctx, to, tablestore.Config{})
	if err != nil {
		return r, err
	}
	var states CarriedStates
	if err = awaitWritable(ctx, store); err == nil {
		err = copyRevocations(ctx, from, store, store.Vault.Now())
	}
	if err == nil {
		states, err = copyStates(ctx, from, store.Store, store.Vault, o)
	}
	if err == nil {
		err = copyLosses(ctx, store, o)
	}
	if err == nil {
		r, err = copyInto(ctx, from, store.Store, bucketpast.Of(store), o)
		r.States = states
	}
	closing := ctx
	if err != nil {
		var cancel func()
		closing, cancel = context.WithTimeout(context.WithoutCancel(ctx), stopTime)
		defer cancel()
	}
	return r, errors.Join(err, store.Close(closing))
}

func copyInto(ctx context.Context, from *Source, store *tablestore.Store, keeper *bucketpast.Keeper, o Options) (r Result, err error) {
	tell := o.Lost
	o.Lost = func(l Loss) {
		if l.Locked {
			r.LostLocks++
		}
		if l.Bucket != roots.Bucket { // the roots are named in the place of their blocks
			tell(l)
		}
	}
	if r.Buckets, err = mirrorAll(ctx, from, store, store, o); err != nil {
		return r, err
	}
	for _, b := range r.Buckets {
		if b.Refused != nil || o.OnlyAdd {
			continue
		}
		if err := errors.Join(copyQuota(ctx, from, store, bucket.Prefix(b.Name)), copyPrefixQuotas(ctx, from, store, b.Name)); err != nil {
			return r, fmt.Errorf("copy the quota of bucket %s: %w", b.Name, err)
		}
	}
	if slices.ContainsFunc(r.Buckets, func(b Outcome) bool { return b.Name == roots.Bucket && b.Lost > 0 }) {
		if r.LostRoots, err = nameLostRoots(ctx, store, tell); err != nil {
			return r, err
		}
	}
	if r.LostHeld, err = copyHeld(ctx, from, store, keeper, o, r); err != nil {
		return r, err
	}
	if err := keeper.BeginLongPast(ctx); err != nil {
		return r, err
	}
	if _, err := keeper.Upkeep(ctx); err != nil {
		return r, fmt.Errorf("make the holds of the copy: %w", err)
	}
	return r, nil
}

// copyQuota gives a bucket the limit that it has in the source, or none. The destination counts for itself.
func copyQuota(ctx context.Context, from table.Reader, to *tablestore.Store, group []byte) error {
	want, err := table.QuotaOf(tablestore.Paged(ctx, from), group)
	has, failure := table.QuotaOf(tablestore.Paged(ctx, to), group)
	switch {
	case err != nil || failure != nil:
		return errors.Join(err, failure)
	case want == nil && has != nil:
		return to.SetQuota(ctx, group, -1)
	case want != nil && (has == nil || has.Limit != want.Limit || len(has.Uncounted) > 0):
		return to.SetQuota(ctx, group, want.Limit)
	}
	return nil
}

// nameLostRoots finds the roots that lack a block in the destination.
func nameLostRoots(ctx context.Context, to table.Reader, tell func(Loss)) (n int64, _ error) {
	all, err := roots.List(ctx, to)
	if err != nil {
		return 0, err
	}
	for _, root := range all {
		_, err := ipfs.Measure(ctx, ipfs.Blocks(to), root.CID, dag.Limits{}, nil)
		if errors.As(err, new(*dag.MissingError)) {
			n++
			tell(Loss{Bucket: roots.Bucket, Key: root.CID.String(), Err: err})
		} else if err != nil {
			return n, err
		}
	}
	return n, nil
}

// Plan is Copy that changes nothing, and reads no content. To is the destination as Open has returned it.
func Plan(ctx context.Context, from, to *Source, choice Choice) (r Result, err error) {
	if !from.Empty() {
		r.Buckets, err = mirrorAll(ctx, from, to, nil, Options{Choice: choice})
	}
	return r, err
}

// Verify compares the destination, as Open has returned it after the copy, with the source: every row, and the
// content in its logs from one number on.
func Verify(ctx context.Context, from, to *Source, choice Choice, r Result, since uint64) (ReadBack, error) {
	c := newComparison(to, from.Keys, since)
	for _, b := range r.Buckets {
		if b.Refused != nil {
			continue
		}
		if err := c.bucket(ctx, wanted{from, choice}, b); err != nil {
			return c.ReadBack, fmt.Errorf("read bucket %s back: %w", b.Name, err)
		}
	}
	if err := c.held(ctx, from, to, choice, r); err != nil {
		return c.ReadBack, fmt.Errorf("read the holds of the buckets back: %w", err)
	}
	return c.ReadBack, nil
}

func (r Result) refused(name string) bool {
	return slices.ContainsFunc(r.Buckets, func(b Outcome) bool { return b.Name == name && b.Refused != nil })
}

// Failures counts the items that are lost, and the buckets that were refused.
func (r Result) Failures() int64 {
	n := r.LostRoots + r.LostHeld
	for _, b := range r.Buckets {
		if b.Name != roots.Bucket {
			n += b.Lost
		}
		if b.Refused != nil {
			n++
		}
	}
	return n
}

// Fill enters into a report what the destination has of the source's contents.
func (r Result) Fill(kinds datakind.Report, c Contents) {
	counts := map[datakind.Kind]int64{datakind.IPFSRoots: c.Roots - r.LostRoots, datakind.LockedVersions: -r.LostLocks}
	refused := func(name string, kind datakind.Kind) bool {
		is := r.refused(name)
		if is {
			kinds.Leave("the destination's bucket stays as it is; the warnings say why", kind)
		}
		return is
	}
	for _, b := range c.Buckets {
		if b.Name != roots.Bucket && !refused(b.Name, datakind.BucketObjects) {
			counts[datakind.BucketObjects] += b.Objects + b.OldVersions
		}
	}
	for _, b := range r.Buckets {
		if b.Name != roots.Bucket && b.Lost > 0 {
			counts[datakind.BucketObjects] -= b.Lost
			kinds.Of(datakind.BucketObjects).Damaged = true
		}
	}
	for _, l := range c.Locks {
		if !refused(l.Bucket, datakind.LockedVersions) {
			counts[datakind.LockedVersions] += l.Versions
		}
	}
	if refused(roots.Bucket, datakind.IPFSRoots) {
		counts[datakind.IPFSRoots] = 0
	}
	refused("*", datakind.BucketObjects)
	refused("*", datakind.IPFSRoots)
	for _, kind := range datakind.InBuckets() {
		kinds.Handle(kind, counts[kind])
	}
	kinds.Of(datakind.LockedVersions).Damaged, kinds.Of(datakind.IPFSRoots).Damaged = r.LostLocks > 0, r.LostRoots > 0
}
