package snaps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/snapshot/restorer"
	"holdfast/vault"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
)

// HintRestoreBucket is the command that restores a bucket.
func HintRestoreBucket() remedy.Command {
	return remedy.Command{"restore", "--bucket", "NAME", "--target", "DIR"}
}

// BucketFlags choose a bucket in place of a snapshot.
type BucketFlags struct {
	Name     string
	At       string // as typed; empty for the newest state
	Versions string // as typed; empty reads neither older versions nor holds
	Path     string // if not empty, nothing outside this file or folder is read
}

// Add adds --bucket, --at and --versions.
func (b *BucketFlags) Add(c *cobra.Command) {
	c.Flags().StringVar(&b.Name, "bucket", "", "read the objects of this bucket, in place of a snapshot")
	c.Flags().StringVar(&b.At, "at", "", "with --bucket: the bucket as it was at this time: '2026-12-10 18:00', or 6h or 3d ago")
	c.Flags().StringVar(&b.Versions, "versions", "", VersionsHelp)
}

// Check refuses what does not go with the flags.
func (b BucketFlags) Check(f catalog.Filter) error {
	if _, err := ParseVersions(b.Versions, b.Name, b.At); err != nil {
		return err
	}
	switch {
	case b.Name == "" && b.At != "":
		return exit.Usagef("--at needs --bucket NAME")
	case b.Name == "":
		return nil
	case f.Chooses():
		return exit.Usagef("--bucket cannot be used with --device, --host, --path or --tag, which choose snapshots")
	case !bucket.ValidName(b.Name) && !bucket.Internal(b.Name):
		return exit.WithRemedy(fmt.Errorf("--bucket: %q is not the name of a bucket", b.Name), exit.Usage,
			remedy.Stepf("%v shows the buckets", remedy.Command{"bucket", "list"}))
	}
	_, err := b.time(time.Now())
	return err
}

func (b BucketFlags) time(now time.Time) (at time.Time, err error) {
	if b.At != "" {
		if at, err = typed.ParsePast(b.At, now); err != nil {
			err = exit.BadValue("at", err)
		}
	}
	return at, err
}

// Bucket is a bucket that is open for reading.
type Bucket struct {
	*buckettree.Tree
	Snapshot catalog.Snapshot // that stands in for it
	At       time.Time        // zero for the newest state
	table    *bucketview.Table
}

// Open reads the bucket through a session whose Sync has just given st.
func (b BucketFlags) Open(ctx context.Context, a *cli.App, s *vault.Session, st poll.Standing) (_ *Bucket, err error) {
	if !s.Replica.Rights().CanRead() {
		return nil, ErrMayNotRead()
	}
	out := &Bucket{}
	if out.At, err = b.time(s.Replica.Options.Now()); err != nil { // by the members' clocks
		return nil, err
	}
	if out.table, err = b.openTable(ctx, s, st, out.At); err != nil {
		return nil, explainTable(err)
	}
	if b.Versions == "" {
		out.Tree, out.Snapshot, err = out.table.Tree(ctx, b.Name)
	} else {
		out.Tree, out.Snapshot, err = out.table.TreeWith(ctx, b.Name, buckettree.Which(b.Versions))
	}
	if err != nil {
		defer out.table.Close()
		if names, failed := out.table.Names(ctx); errors.Is(err, bucket.ErrNoBucket) && failed == nil {
			err = noSuchBucket(b.Name, names, out.At, out.table.Doubt)
		}
		return nil, err
	}
	if doubt := out.Snapshot.Doubt; doubt != nil {
		a.Warn("in bucket %s, %v", b.Name, doubt)
	}
	return out, nil
}

func noSuchBucket(name string, others []string, at time.Time, doubt error) error {
	has, text, hint := "has", name, "if it was deleted, add --at with an earlier time, or --versions locked"
	if !at.IsZero() {
		has, text, hint = "had", name+" at "+typed.FormatTime(at), "try another time"
	}
	if len(others) > 0 {
		text += ", only " + prose.Some(others)
	}
	err := fmt.Errorf("the vault %s %w %s", has, cli.ErrNoBucket, text)
	if errors.Is(doubt, bucketview.ErrStale) {
		return poll.Absent("bucket "+name, err, doubt)
	}
	if doubt != nil {
		return StaleBucket(fmt.Errorf("%w; %w", err, doubt))
	}
	return exit.WithHint(err, exit.Failed, hint)
}

// Past returns the states of the bucket before this one.
func (b *Bucket) Past() *restorer.Past { return b.table.Past(b.Tree.Bucket, b.At) }

// Close leaves the session open.
func (b *Bucket) Close() {
	b.Tree.Close()
	b.table.Close()
}

// StaleBucket is the end of a command that has read a bucket whose Doubt is set.
func StaleBucket(err error) error {
	return exit.WithRemedy(err, exit.Unread,
		remedy.Stepf("run the same command again when they are back").When("if nodes are away"),
		remedy.Stepf("%v says how many answer", remedy.Command{"status"}))
}

func explainTable(err error) error {
	switch {
	case errors.Is(err, tablestore.ErrNoTable):
		return exit.WithRemedy(tablestore.ErrNoTable, exit.Failed, remedy.Stepf("%v lists what it has", remedy.Command{"snapshots"}))
	case errors.Is(err, tablestore.ErrFuture), errors.As(err, new(*tablestore.TooEarlyError)):
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("give --at another time; %v shows those of the held states", remedy.Command{"hold", "list"}))
	case errors.Is(err, tablestore.ErrUnusable), errors.Is(err, tablestore.ErrMalformed):
		return exit.WithRemedy(err, exit.Integrity,
			remedy.Stepf("%v shows whether the commit can be brought back; --at TIME reads an earlier state", remedy.Command{"trash", "list"}))
	}
	return err
}

// CountBuckets lists the buckets of a vault, and enters what they hold into a report. It warns if that fails.
func CountBuckets(ctx context.Context, a *cli.App, s *vault.Session, st poll.Standing, r datakind.Report) (names []string) {
	var counts bucketview.Counts
	var err error
	switch {
	case !s.Catalog.HasBuckets():
	case !s.Replica.Rights().CanRead():
		r.Leave("this device may not read", datakind.InBuckets()...)
		return nil
	default:
		names, counts, err = countBuckets(ctx, s, st)
	}
	for _, k := range datakind.InBuckets() {
		r.Handle(k, counts[k])
	}
	if err != nil && !errors.Is(err, tablestore.ErrNoTable) {
		a.Warn("the vault has buckets, and not all may be listed: %v", err)
		r.Leave("not all of the buckets can be read now", datakind.InBuckets()...)
	}
	return names
}

func countBuckets(ctx context.Context, s *vault.Session, st poll.Standing) ([]string, bucketview.Counts, error) {
	t, set, err := OpenLocked(ctx, s, st)
	if err != nil {
		return nil, nil, err
	}
	defer t.Close()
	names, err := set.Names(ctx)
	if err != nil {
		return nil, nil, err
	}
	counts, err := bucketview.Count(ctx, set)
	return names, counts, cmp.Or(err, t.Doubt, set.Doubt)
}

func (b BucketFlags) openTable(ctx context.Context, s *vault.Session, st poll.Standing, at time.Time) (*bucketview.Table, error) {
	if b.Versions != "" && b.Versions != string(buckettree.NoVersions) {
		return bucketview.OpenWithHolds(ctx, s.Replica, st)
	}
	path := bucketview.Path{Bucket: b.Name, Name: b.Path}
	if at.IsZero() {
		return bucketview.OpenPath(ctx, s.Replica, st, path, tablestore.SelectNewest)
	}
	var past *bucketpast.Past
	open := func(ctx context.Context, l tablestore.Ledger, dir string, only table.Selection) (_ *tablestore.Snapshot, err error) {
		if past, err = bucketpast.OpenAt(ctx, l, bucketpast.Wanted{Bucket: b.Name, Rows: only}, at, dir); err != nil {
			return nil, err
		}
		return past.Snapshot, nil
	}
	t, err := bucketview.OpenPath(ctx, s.Replica, st, path, open)
	if err == nil && past.OnlyLocked != nil {
		t.Doubt = fmt.Errorf("only locked objects are left of that time: %w", past.OnlyLocked)
	}
	return t, err
}
