package inspectcmd

import (
	"context"
	"errors"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

var errStale = errors.New("the bucket may have objects that could not be found")

// opened is a snapshot or a bucket that is open for reading.
type opened struct {
	snapshot.Source
	Snapshot catalog.Snapshot
	examiner catalog.Examiner // zero for a bucket
	vault    restore.Source
}

// end returns the error of a command that has read all that it wanted.
func (v opened) end() error {
	if v.Snapshot.Doubt != nil {
		return snaps.StaleBucket(errStale)
	}
	return nil
}

// refuseFlawed returns the end of a command that would hand out a flaw of the latest snapshot.
func (v opened) refuseFlawed(ctx context.Context, ref, path string) error {
	if ref != catalog.Latest {
		return nil
	}
	flaws := v.examiner.OpenFlaws(ctx, v.Snapshot, path, restorer.Options{})
	if len(flaws) == 0 {
		return nil
	}
	return restoring.Refused(ctx, v.examiner, v.Snapshot, flaws[0])
}

// view opens a snapshot for reading what is at sub, or else the bucket. The function that it returns closes everything.
func view(ctx context.Context, a *cli.App, ref, sub string, f catalog.Filter, bucket snaps.BucketFlags) (opened, func(), error) {
	s, st, err := a.SyncedToRead(ctx)
	if err != nil {
		return opened{}, nil, err
	}
	if bucket.Name != "" {
		b, err := bucket.Open(ctx, a, s, st)
		if err != nil {
			s.Close()
			return opened{}, nil, err
		}
		vault := restore.FromCatalog(s.Catalog)
		vault.BucketPast = b.Past()
		return opened{Source: b.Lend(), Snapshot: b.Snapshot, vault: vault}, func() { b.Close(); s.Close() }, nil
	}
	snap, err := snaps.ToRead(ctx, s, ref, sub, f)
	if err == nil && ref == catalog.Latest && (sub == "/" || !snap.Holds(snap.SpellBySources(sub))) && len(f.Paths) == 0 {
		restoring.TellOthers(ctx, a, s, snap)
	}
	if err == nil {
		snaps.TellUnmatchedChoices(ctx, s, f, a.Warn)
		var v *catalog.View
		if v, err = s.Catalog.Read(ctx, snap, nil); err == nil {
			return opened{v, snap, s.Catalog.Examiner(), restore.FromCatalog(s.Catalog)}, func() { v.Close(); s.Close() }, nil
		}
	}
	s.Close()
	return opened{}, nil, err
}

// withRef returns the arguments of ls or dump, of which --bucket takes the place of the first.
func withRef(bucket snaps.BucketFlags, args []string) []string {
	if bucket.Name == "" {
		return args
	}
	return append([]string{catalog.Latest}, args...)
}
