package snaps

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
)

// SplitRef parts SNAP:PATH. SNAP comes as the catalog reads it, so that Latest is latest everywhere.
func SplitRef(arg string) (ref, sub string) {
	ref, sub, _ = strings.Cut(arg, ":")
	return typed.Ref(ref), PathIn(sub)
}

// PathIn returns where a typed path is in a snapshot. It begins at the root, and C:\Shop is /C/Shop on any system.
func PathIn(typed string) string {
	if snapshot.IsAbsolute(typed) && typed[0] != '/' {
		return snapshot.PathIn(typed)
	}
	return path.Clean("/" + typed)
}

// PathFromHere is PathIn for a path as a shell would read it: a relative one begins at the working directory, and ~ is the home folder.
func PathFromHere(text string) string {
	if snapshot.IsAbsolute(text) {
		return PathIn(text)
	}
	return snapshot.PathIn(cli.Absolute(typed.WithHome(text)))
}

// NeedPath refuses SNAP: with nothing behind the colon, as of a variable that is not set: all of
// the snapshot would be written where a part of it is meant.
func NeedPath(arg string) error {
	if ref, sub, colon := strings.Cut(arg, ":"); colon && strings.TrimSpace(sub) == "" {
		return exit.Usagef("%q has no path after the colon; for the whole snapshot, use %s or %s:/", arg, ref, ref)
	}
	return nil
}

// ToRead finds the snapshot that a command reads, to get at the path sub in it.
func ToRead(ctx context.Context, s *vault.Session, ref, sub string, f catalog.Filter) (catalog.Snapshot, error) {
	if !s.Replica.Rights().CanRead() {
		return catalog.Snapshot{}, ErrMayNotRead()
	}
	f.Holds = sub
	snap, err := s.Catalog.Resolve(ctx, ref, f)
	if errors.Is(err, catalog.ErrNoSnapshot) {
		if none := s.Catalog.Unmatched(ctx, f); len(none) > 0 {
			err = fmt.Errorf("%w; no snapshot has %s", err, strings.Join(none, " or "))
		}
	}
	return snap, err
}

// NotInside says what a snapshot holds if a path is not in it.
func NotInside(err error, snap catalog.Snapshot) error {
	if err = snap.Absence(err); !errors.Is(err, snapshot.ErrNotFound) {
		return err
	}
	if errors.Is(snap.Doubt, bucketview.ErrStale) {
		return poll.Absent("the path is not in what can be read of bucket "+snap.Bucket, err, snap.Doubt)
	}
	if snap.Bucket != "" {
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("see what is in the bucket: %v", remedy.Command{"ls", "--bucket", snap.Bucket, "/"}))
	}
	return exit.WithRemedy(err, exit.Failed,
		remedy.Stepf("snapshot %s holds %s; give the full path, which %v prints", snap.ID()[:8], SourceText(snap), remedy.Command{"find", "NAME"}),
		remedy.Stepf("%v lists the others, and --path chooses among them", remedy.Command{"snapshots"}))
}

func ErrMayNotRead() error {
	return fmt.Errorf("%w: it can add backups but not read them", replica.ErrNoRight)
}

// FilterFlags are --device, --host, --path and --tag.
func FilterFlags(c *cobra.Command, f *catalog.Filter) {
	c.Flags().StringSliceVar(&f.Devices, "device", nil, "only snapshots of this device, by its name or key")
	c.Flags().StringSliceVarP(&f.Hosts, "host", "H", nil, "only snapshots of this host")
	c.Flags().StringArrayVar(&f.Paths, "path", nil, "only snapshots of this path")
	c.Flags().StringArrayVar(&f.Tags, "tag", nil, "only snapshots with this tag; a,b means both tags")
}

// TellUnmatchedChoices is TellUnmatchedFilter after a snapshot was found, which needs only one of the hosts and tags.
func TellUnmatchedChoices(ctx context.Context, s *vault.Session, f catalog.Filter, tell func(string, ...any)) {
	if len(f.Hosts) > 1 || len(f.Tags) > 1 {
		TellUnmatchedFilter(ctx, s, f, tell)
	}
}

// TellUnmatchedFilter names the hosts, paths and tags of a filter that no snapshot has.
func TellUnmatchedFilter(ctx context.Context, s *vault.Session, f catalog.Filter, tell func(string, ...any)) {
	if none := s.Catalog.Unmatched(ctx, f); len(none) > 0 {
		tell("no snapshot has %s", strings.Join(none, " or "))
	}
}
