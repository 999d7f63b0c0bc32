package recovercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/recovery/offline"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/object"
)

const hintBuckets = "--list shows the buckets on these disks, and --bucket NAME takes one"

// checkBucket reads --bucket, --versions and --at.
func (f *offlineFlags) checkBucket() (err error) {
	if f.which, err = snaps.ParseVersions(f.versions, f.bucket, f.at); err != nil {
		return err
	}
	switch {
	case f.bucket != "" && f.snapshot != "":
		return exit.Usagef("--bucket cannot be used with --snapshot")
	case f.bucket != "" && !bucket.ValidName(f.bucket) && !bucket.Internal(f.bucket):
		return exit.BadValuef("bucket", "%q is not the name of a bucket; --list shows them", f.bucket)
	case f.at == "":
		return nil
	}
	if f.time, err = typed.ParsePast(f.at, time.Now()); err != nil {
		return exit.BadValue("at", err)
	}
	return nil
}

// openTable reads the buckets, and says what they were read from.
func (d *deadDisks) openTable(ctx context.Context, name string, at time.Time) (*offline.Table, error) {
	bars := d.watchReading(ctx)
	t, err := d.TableOrHolds(ctx, name, at)
	bars.Close()
	if err != nil {
		return nil, err
	}
	if text := doubt(t.Commit, d.Terms); text != "" {
		d.Warn("the buckets are read from commit %.8s, which %s; their objects are verified as usual", t.Commit.ID(), text)
	}
	if t.Rest && t.Doubt == nil {
		d.Warn("a last write is on too few disks and is left out; it was never acknowledged, unless a disk is an older copy")
	}
	return t, nil
}

// listBuckets only warns of a failure, since the snapshots were listed.
func (d *deadDisks) listBuckets(ctx context.Context, at time.Time, kinds datakind.Report) {
	defer d.listHeldStates(ctx)
	t, err := d.openTable(ctx, "", at)
	var all []bucket.Summary
	if err == nil {
		defer t.Close()
		if all, err = bucket.Summaries(ctx, t); err == nil {
			err = cmp.Or(d.countBuckets(ctx, t, kinds), t.Doubt)
		}
	}
	for _, b := range all {
		d.Reportf(diskBucketMessage{Name: b.Name, Objects: b.Objects, Bytes: b.Bytes, Device: t.Commit.Device, Time: cli.Time(t.Time), Complete: t.Doubt == nil},
			"bucket %s: %s, %s\n", b.Name, prose.Plural(int(b.Objects), "object"), prose.FormatSize(b.Bytes))
	}
	if len(all) > 0 {
		d.listRoots(ctx, t)
		d.Annotatef("%s\n", lastWrite(t))
	}
	if err != nil && !errors.Is(err, tablestore.ErrNoTable) {
		d.Warn("%v", err)
		kinds.Leave("not all of the buckets can be read from these disks", datakind.InBuckets()...)
	}
}

func lastWrite(t *offline.Table) string {
	if t.Time.IsZero() {
		return fmt.Sprintf("device %s wrote the buckets; no change was read", t.Commit.Device)
	}
	return fmt.Sprintf("device %s wrote the buckets; the last change that was read is of %s", t.Commit.Device, typed.FormatTime(t.Time))
}

// withBucket calls use with the table of --bucket, and ends the command.
func (d *deadDisks) withBucket(ctx context.Context, f offlineFlags, use func(*offline.Table) error) error {
	t, err := d.openTable(ctx, f.bucket, f.time)
	if err == nil {
		defer t.Close()
		d.Annotatef("%s\n", lastWrite(t))
		if err = d.fetchBucket(ctx, t, f); err == nil {
			err = use(t)
		}
	}
	var early *tablestore.TooEarlyError
	switch {
	case err == nil || ctx.Err() != nil:
		return err
	case errors.As(err, &early):
		return exit.WithHint(err, exit.Failed, "give --at a later time, or add older disks")
	case t != nil && errors.As(t.Doubt, &early) && exit.Explain(err).Exit == exit.Lost:
		return exit.WithHint(t.Doubt, exit.Lost, "for the other objects, give --at a later time, or add older disks")
	case errors.Is(err, tablestore.ErrNoTable):
		return exit.WithHint(errors.New("these disks have no buckets of this vault"), exit.Failed, "--list shows what they have")
	case errors.Is(err, bucket.ErrNoBucket) && t.Doubt != nil:
		return d.lost(ctx, nil, fmt.Errorf("bucket %s was not found, and %w", f.bucket, t.Doubt))
	case errors.Is(err, bucket.ErrNoBucket):
		return exit.WithHint(fmt.Errorf("bucket %s was not found", f.bucket), exit.Failed, "--list shows the buckets; if it was deleted, add --at with an earlier time")
	case errors.Is(err, object.ErrLost):
		return d.lost(ctx, nil, err)
	case errors.Is(err, errMissing), exit.Explain(err).Exit == exit.Lost:
		return d.lost(ctx, nil, errMissing)
	}
	return err
}

// tree lists the bucket. A recovery takes the locked versions without being asked: the disks may not last for a second run.
func (f offlineFlags) tree(ctx context.Context, t *offline.Table) (*buckettree.Tree, error) {
	if f.at != "" {
		return t.Tree(ctx, f.bucket)
	}
	return t.TreeWith(ctx, f.bucket, cmp.Or(f.which, buckettree.LockedVersions))
}

func (d *deadDisks) restoreBucket(ctx context.Context, t *offline.Table, f offlineFlags) error {
	tree, err := f.tree(ctx, t)
	if err != nil {
		return err
	}
	defer tree.Close()
	if err := d.apart.CheckTree(ctx, tree, tree.Root); err != nil {
		return exit.Usagef("--target %w; choose another folder", err)
	}
	if tree.Stats.Files == 0 {
		d.Warn("bucket %s has no objects; --at TIME restores it as it was earlier", f.bucket)
	}
	snaps.TellVersions(d.App, tree.Versions)
	if tree.Escaped > 0 {
		d.Say("keys that no file system can hold get names that end in %%file or %%folder: %s", prose.Plural(int(tree.Escaped), "name"))
	}
	snap, src := tree.Snapshot(), d.restoreSource()
	snap.Device, snap.Link.Entry.Lane = t.Commit.Device, t.Commit.Link.Entry.Lane
	src.Read = func(context.Context, catalog.Snapshot, *object.Counters) (catalog.Data, error) {
		return tree.Lend(), nil
	}
	src.BucketPast = d.BucketPast(f.bucket, f.time)
	return restoring.RestoreFrom(d.App, src, f.restore, func(r *restoring.Restoring) error {
		if t.Doubt != nil {
			r.Run.Lose(catalog.Snapshot{}, t.Doubt)
		}
		if err := r.Single(ctx, snap, "/", false); err != nil || r.Run.Outcome().Lost {
			return err
		}
		return d.unsearched()
	})
}

func (d *deadDisks) inspectBucket(ctx context.Context, t *offline.Table, name string) error {
	if name == roots.Bucket {
		return d.inspectRoots(ctx, t)
	}
	tally, err := t.Inspect(ctx, name, func(l offline.Loss) error {
		d.printLoss("", l)
		return nil
	})
	if err != nil {
		return err
	}
	d.printTally(inspectedMessage{Bucket: name, Proof: t.Commit.Proof, DataRead: true}, tally)
	if t.Doubt != nil {
		d.Warn("%v", t.Doubt)
	}
	if t.Doubt != nil || !tally.Whole() {
		return errMissing
	}
	return d.unsearched()
}
