package dbrestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/recovery/offline"
	"holdfast/snapshot/dblog"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/catalog"
)

// Source is the databases of a vault, at its nodes or on disks. It reads nothing before it is asked. The caller closes it.
type Source struct {
	snapshots func(context.Context) ([]catalog.Snapshot, error) // oldest first, with the tags that they were made with
	resolve   func(ctx context.Context, id string) (catalog.Snapshot, error)
	read      func(context.Context, catalog.Snapshot) (catalog.Data, error)
	openFeed  func(context.Context) (*tablestore.Feed, error)
	classify  func(error) error
	closeFeed func()
	isCopy    bool // it ends at a commit, and has no open logs

	feed   *tablestore.Feed // nil until it is needed
	cached *cache           // nil outside ListCached
}

// AtNodes reads a vault whose last Sync has given st. Nothing else may use its replica during a call of the Source.
func AtNodes(cat *catalog.Catalog, st poll.Standing) *Source {
	s := &Source{closeFeed: func() {}, isCopy: cat.Copy != nil}
	s.snapshots = func(ctx context.Context) ([]catalog.Snapshot, error) { return withFirstTags(ctx, cat) }
	s.resolve = func(ctx context.Context, id string) (catalog.Snapshot, error) {
		return cat.Resolve(ctx, id, catalog.Filter{})
	}
	s.read = func(ctx context.Context, snap catalog.Snapshot) (catalog.Data, error) {
		return cat.Read(ctx, snap, nil)
	}
	s.classify = func(err error) error { return bucketview.Classified(cat.Replica, err) }
	s.openFeed = func(ctx context.Context) (*tablestore.Feed, error) {
		l := commits.SharingAsOf(cat.Replica, st, cat.ReplicaLock())
		s.closeFeed = l.Close
		feed, err := tablestore.OpenFeed(ctx, l, IsRecord)
		if few := st.Enough(); few != nil && errors.Is(err, tablestore.ErrNoTable) {
			return nil, few
		}
		return feed, err
	}
	return s
}

// withFirstTags lists the snapshots. A stolen device can take a tag away later, which must hide no database.
func withFirstTags(ctx context.Context, cat *catalog.Catalog) ([]catalog.Snapshot, error) {
	all, err := cat.Snapshots(ctx, catalog.Filter{})
	if err != nil {
		return nil, err
	}
	records, err := cat.TagRecords(ctx)
	if err != nil || len(records) == 0 {
		return all, err
	}
	for i, snap := range all {
		if snap.Info.Stats.Files != 1 {
			continue
		}
		first, err := cat.Open(ctx, snap.Link)
		if err != nil {
			return nil, err
		}
		all[i].Info.Tags = first.Info.Tags
	}
	return all, nil
}

// OnDisks reads the disks of nodes, or an off-site copy. Read opens the data of a snapshot.
func OnDisks(v *offline.Vault, read func(context.Context, catalog.Snapshot) (catalog.Data, error)) *Source {
	s := &Source{closeFeed: func() {}, read: read, classify: offline.Classify}
	s.snapshots = func(context.Context) (all []catalog.Snapshot, _ error) {
		for _, snap := range v.Listed() {
			if !snap.Abandoned && !snap.Released {
				all = append(all, snap.Snapshot)
			}
		}
		if len(all) == 0 {
			return v.Kept(), nil // all were deleted, and may still be in the trash
		}
		return all, nil
	}
	s.resolve = func(_ context.Context, id string) (catalog.Snapshot, error) {
		snap, err := v.Named(id)
		return snap.Snapshot, err
	}
	s.openFeed = func(ctx context.Context) (*tablestore.Feed, error) {
		feed, err := v.Feed(ctx, IsRecord)
		if err != nil {
			return nil, err
		}
		s.closeFeed = feed.Close
		return feed.Feed, nil
	}
	return s
}

// Close ends the reads that are under way.
func (s *Source) Close() { s.closeFeed() }

// Doubt says why the records that were read so far may not be all; it is nil if they are.
func (s *Source) Doubt() error {
	if s.feed == nil {
		return nil
	}
	doubt := s.feed.Doubt()
	if s.isCopy && errors.Is(doubt, tablestore.ErrOpenEnd) {
		return nil
	}
	return doubt
}

// archive returns dblog.ErrNoMark if the vault has no buckets.
func (s *Source) archive(ctx context.Context, name string) (Archive, error) {
	if s.feed == nil {
		s.closeFeed() // of an attempt that has failed
		feed, err := s.openFeed(ctx)
		if errors.Is(err, tablestore.ErrNoTable) {
			return Archive{}, dblog.ErrNoMark
		}
		if err != nil {
			return Archive{}, fmt.Errorf("read the log of %s: %w", name, s.classify(err))
		}
		s.feed = feed
	}
	return Archive{Feed: s.feed, Database: name, Classify: s.classify}, nil
}

// bases returns the bases of each database, the oldest first.
func (s *Source) bases(ctx context.Context) (map[string][]catalog.Snapshot, error) {
	all, err := s.snapshots(ctx)
	byName := map[string][]catalog.Snapshot{}
	for _, snap := range all {
		if name, isBase := DatabaseOf(snap); isBase {
			byName[name] = append(byName[name], snap)
		}
	}
	return byName, err
}

// LastMaker returns the device that has made a database's newest base, or zero. A tag that was removed since still counts.
func LastMaker(ctx context.Context, cat *catalog.Catalog, name string) (maker ident.PublicKey, _ error) {
	all, err := withFirstTags(ctx, cat)
	for _, snap := range all {
		if database, _ := DatabaseOf(snap); database == name {
			maker = snap.Maker()
		}
	}
	return maker, err
}

// DatabaseOf returns the database that a snapshot was made as a base of.
func DatabaseOf(snap catalog.Snapshot) (name string, isBase bool) {
	for _, tag := range snap.Info.Tags {
		name, isBase = strings.CutPrefix(tag, dblog.Tag(""))
		if isBase && !snap.Info.Partial && dblog.CheckName(name) == nil {
			return name, true
		}
	}
	return "", false
}

// IsPhysicalBase reports whether a snapshot is a base that is of no use without its log. A dump is of use.
func IsPhysicalBase(snap catalog.Snapshot) bool {
	_, isBase := DatabaseOf(snap)
	return isBase && slices.ContainsFunc(snap.Names(), func(name string) bool { return strings.HasSuffix(name, ".tar") })
}

// IsLog reports whether a bucket has the log of a database.
func IsLog(bucket string) bool {
	_, isLog := dblog.DatabaseOf(bucket)
	return isLog
}
