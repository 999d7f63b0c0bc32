package inspectcmd

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/snaps"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

// sides finds what the arguments of diff stand for. The one that says less follows the other, so that like
// is compared with like: latest is of the other's source, and a side without a path takes the other's.
func (q *inquiry) sides(ctx context.Context, args []string, f catalog.Filter) (sides [2]past.Side, err error) {
	var refs [2]string
	var bare [2]bool
	for i, arg := range args {
		refs[i], sides[i].Path = snaps.SplitRef(arg)
		bare[i] = !strings.Contains(arg, ":")
	}
	first := 0
	if bare[0] && (!bare[1] || refs[0] == catalog.Latest) {
		first = 1
	}
	lead, follower, ref := &sides[first], &sides[1-first], refs[1-first]
	if lead.Snapshot, err = q.opened(ctx, refs[first], lead.Path, f); err != nil {
		return sides, err
	}
	switch {
	case !bare[1-first] || q.LikeRestic() && lead.Path != "/":
		follower.Snapshot, err = q.opened(ctx, ref, follower.Path, f)
	case lead.Path != "/":
		follower.Snapshot, err = q.opened(ctx, ref, lead.Path, f)
		if err == nil && !follower.Snapshot.Info.MayBeRelative() { // the root of an import may be that folder
			follower.Path = lead.Path
		}
	case ref == catalog.Latest && refs[first] != catalog.Latest && len(f.Paths) == 0:
		follower.Snapshot, err = q.latestLike(ctx, lead.Snapshot, f)
	default:
		follower.Snapshot, err = q.opened(ctx, ref, "/", f)
	}
	return sides, err
}

func (q *inquiry) opened(ctx context.Context, ref, sub string, f catalog.Filter) (catalog.Snapshot, error) {
	s, err := snaps.ToRead(ctx, q.session, ref, sub, f)
	if err == nil && !s.Open {
		err = fmt.Errorf("snapshot %.8s of device %s cannot be opened: %w", s.ID(), s.Device, s.Closed)
	}
	return s, err
}

// latestLike returns the latest snapshot of the same host and paths as another. If none is newer, the source
// may have changed: then it is the latest of all, provided that it has some of those paths.
func (q *inquiry) latestLike(ctx context.Context, other catalog.Snapshot, f catalog.Filter) (catalog.Snapshot, error) {
	like := f
	if like.Paths = other.Names(); len(f.Hosts)+len(f.Devices) == 0 {
		like.Hosts = []string{other.Info.Host}
	}
	s, err := q.session.Catalog.Resolve(ctx, catalog.Latest, like)
	if err == nil && s.ID() != other.ID() {
		return s, nil
	}
	newest, failed := q.opened(ctx, catalog.Latest, "/", f)
	overlaps := slices.ContainsFunc(other.Info.Paths, func(p []byte) bool { return newest.MayHold(snapshot.PathIn(string(p))) })
	if err != nil || failed == nil && overlaps {
		return newest, failed
	}
	q.Warn("snapshot %.8s is itself the latest of its source, %s; --path chooses another source", s.ID(), snaps.SourceText(s))
	return s, nil
}

// warnUnlike says why paths may show as added or removed although they did not change.
func (q *inquiry) warnUnlike(sides [2]past.Side) {
	for _, side := range sides {
		q.warnOfMissing(side.Snapshot)
	}
	a, b, at := sides[0].Snapshot, sides[1].Snapshot, sides[0].Path
	switch {
	case at != sides[1].Path:
	case !(a.Holds(at) && b.Holds(at)) && !slices.Equal(slices.Sorted(slices.Values(a.Names())), slices.Sorted(slices.Values(b.Names()))):
		q.Warn("the snapshots are of different sources (%.8s: %s; %.8s: %s); what only one of them backed up shows as added or removed",
			a.ID(), snaps.SourceText(a), b.ID(), snaps.SourceText(b))
	case !slices.EqualFunc(exclusions(a), exclusions(b), bytes.Equal):
		q.Warn("the backups had different exclusions; what only one of them left out shows as added or removed")
	}
}

func (q *inquiry) warnOfMissing(s catalog.Snapshot) {
	if missing, more := s.Info.Missing(); s.Info.Partial || more || len(missing) > 0 {
		q.Warn("the backup of snapshot %.8s did not get all files; those may show as added or removed", s.ID())
	}
}

func exclusions(s catalog.Snapshot) [][]byte {
	if o := s.Info.Omitted; o != nil {
		rules := slices.Concat(o.Exclude, o.IExclude, o.Markers)
		for _, f := range o.IgnoreFiles {
			rules = append(rules, f.Folder, f.Patterns)
		}
		return rules
	}
	return nil
}
