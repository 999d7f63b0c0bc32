package restoring

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

var errStale = errors.New("restored, but the bucket may have objects that could not be found")

// readBucket checks the flags of --bucket, and returns its argument in the form latest:PATH.
func (f *Flags) readBucket(args []string) ([]string, error) {
	if f.AllHosts || f.fromTrash {
		return nil, exit.Usagef("--bucket cannot be used with --all-hosts or --from-trash, which choose snapshots")
	}
	ref := catalog.Latest
	if len(args) > 0 {
		ref += ":" + args[0]
	}
	return []string{ref}, snaps.BucketFlags{Name: f.bucket, At: f.at, Versions: f.versions}.Check(f.filter)
}

// restoreBucket restores the objects of a bucket, or those of one folder.
func restoreBucket(ctx context.Context, a *cli.App, s *vault.Session, st poll.Standing, arg string, f Flags) error {
	if f.at == "" { // so that those which are left out are counted
		f.versions = cmp.Or(f.versions, string(buckettree.NoVersions))
	}
	_, sub := snaps.SplitRef(arg)
	b, err := snaps.BucketFlags{Name: f.bucket, At: f.at, Versions: f.versions, Path: sub}.Open(ctx, a, s, st)
	if err != nil {
		return err
	}
	defer b.Close()
	when := "as it is now"
	if !b.At.IsZero() {
		when = "as it was at " + typed.FormatTime(b.At)
	}
	a.Annotatef("bucket %s of device %s, %s\n", f.bucket, b.Snapshot.Device, when)
	if b.Escaped > 0 {
		a.Say("keys that no file system can hold get names that end in %%file or %%folder: %s", prose.Plural(int(b.Escaped), "name"))
	}
	snaps.TellVersions(a, b.Versions)
	src := RestoreSource{Source: restore.FromData(b.Lend(), s.Catalog), network: s, standing: st}
	src.BucketPast = b.Past()
	return RestoreFrom(a, src, f, func(r *Restoring) error { return r.Single(ctx, b.Snapshot, sub, false) })
}

// snapshotID returns the ID of a snapshot, and "" for a bucket.
func snapshotID(snap catalog.Snapshot) string {
	if snap.Bucket != "" {
		return ""
	}
	return snap.ID()
}

func explainBucketRefusal(refused *restore.DeleteError) error {
	return exit.WithHint(fmt.Errorf("--delete cannot be used with %s: %w", refused.Snapshot.Title(), refused.Why), exit.Usage, "restore without --delete")
}
