package dbrestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"holdfast/recovery/dbfolder"
	"holdfast/snapshot"
	"holdfast/snapshot/dblog"
	"holdfast/vault/catalog"
)

// beforeOldestBase is how far before a database's oldest base its log is read. It covers that base's own making.
const beforeOldestBase = 24 * time.Hour

// UnknownError says that a vault has no base of a database.
type UnknownError struct {
	Name  string
	Known []string
}

func (e *UnknownError) Error() string { return "the vault has no database " + e.Name }

// ErrNoBase says that the snapshot which a second's log applies to cannot be read.
var ErrNoBase = errors.New("the base of that second is not there")

// Choice is a second of a database, with its base.
type Choice struct {
	dblog.Point
	Snapshot catalog.Snapshot
	archive  Archive
}

// Choose finds a second. The error may be an *UnknownError, ErrNoBase, or one of dblog.Find.
func (s *Source) Choose(ctx context.Context, name string, q dblog.Query) (c Choice, _ error) {
	all, err := s.bases(ctx)
	if err != nil {
		return c, err
	}
	bases := all[name]
	if len(bases) == 0 {
		return c, &UnknownError{name, slices.Sorted(maps.Keys(all))}
	}
	if c.archive, err = s.archive(ctx, name); err != nil {
		return c, err
	}
	c.archive.From = bases[0].When().Add(-beforeOldestBase)
	if c.Point, err = dblog.Find(ctx, c.archive, q); err != nil {
		return c, err
	}
	p, found, err := c.WithBase(ctx, c.archive, func(b dblog.Base) bool { _, isKept := baseAmong(bases, b); return isKept })
	if err != nil {
		return c, err
	}
	if !found {
		c.Snapshot, err = s.unlistedBase(ctx, c.Base)
		return c, err
	}
	c.Point = p
	c.Snapshot, _ = baseAmong(bases, c.Base)
	return c, nil
}

// baseAmong also takes a snapshot that was carried whole from the one that the log names.
func baseAmong(bases []catalog.Snapshot, named dblog.Base) (_ catalog.Snapshot, found bool) {
	i := slices.IndexFunc(bases, func(b catalog.Snapshot) bool { return b.ID() == named.Snapshot })
	if i < 0 {
		i = slices.IndexFunc(bases, func(b catalog.Snapshot) bool { return b.Original() == named.Snapshot && b.Rewrites() == 0 })
	}
	if i < 0 {
		return catalog.Snapshot{}, false
	}
	return bases[i], true
}

// unlistedBase says why a base is not listed. Disks may still have one that was deleted.
func (s *Source) unlistedBase(ctx context.Context, named dblog.Base) (catalog.Snapshot, error) {
	snap, err := s.resolve(ctx, named.Snapshot)
	if errors.Is(err, catalog.ErrNoSnapshot) {
		return snap, fmt.Errorf("%w: %w", ErrNoBase, err)
	}
	if err == nil && !snap.Open {
		return snap, fmt.Errorf("%w: snapshot %.8s cannot be opened: %w", ErrNoBase, named.Snapshot, snap.Closed)
	}
	return snap, err
}

// openBase returns the only file of a choice's snapshot. The caller calls done.
func (s *Source) openBase(ctx context.Context, c Choice) (_ dbfolder.Base, done func(), _ error) {
	data, err := s.read(ctx, c.Snapshot)
	if err != nil {
		return dbfolder.Base{}, nil, err
	}
	var base dbfolder.Base
	root := c.Snapshot.Info.Root
	notOne := fmt.Errorf("%w: snapshot %.8s is not one stream", dbfolder.ErrMisfit, c.Snapshot.ID())
	err = snapshot.Walk(ctx, data, root, "/", func(path string, n *snapshot.Node) error {
		if n.Type == snapshot.Dir {
			return nil
		}
		if base.Write != nil {
			return notOne
		}
		base.Size = n.Size
		base.Write = func(ctx context.Context, w io.Writer) error { return snapshot.Dump(ctx, data, root, path, w) }
		return nil
	})
	if err == nil && base.Write == nil {
		err = notOne
	}
	if err != nil {
		data.Close()
		return dbfolder.Base{}, nil, err
	}
	return base, data.Close, nil
}

// Restore writes a choice into a folder that is absent or empty. Progress may be nil.
func (s *Source) Restore(ctx context.Context, c Choice, target string, progress *dbfolder.Progress) (dbfolder.Result, error) {
	base, done, err := s.openBase(ctx, c)
	if err != nil {
		return dbfolder.Result{}, err
	}
	defer done()
	return dbfolder.Job{Point: c.Point, Archive: c.archive, Base: base, Progress: progress}.Restore(ctx, target)
}

// Verify reads a choice's chain, and as much of its base as shows that the two fit. It writes nothing.
func (s *Source) Verify(ctx context.Context, c Choice) (dblog.Log, error) {
	base, done, err := s.openBase(ctx, c)
	if err != nil {
		return dblog.Log{}, err
	}
	defer done()
	return dbfolder.Job{Point: c.Point, Archive: c.archive, Base: base}.Verify(ctx)
}

// HasExpired reports whether the buckets' history no longer reaches back to the base of a choice.
func (s *Source) HasExpired(c Choice) bool { return !s.hasLog(c.Snapshot) }
