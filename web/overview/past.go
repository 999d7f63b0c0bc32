package overview

import (
	"cmp"
	"context"
	"time"

	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/view/past"
)

// History is the versions of a path, oldest first.
type History struct {
	Versions []*past.Version
	Unread   error // why some may be missing
}

// History lists the versions of a clean, absolute path.
func (v Vault) History(ctx context.Context, path string) (h History, err error) {
	err = v.readPast(ctx, &h.Unread, func(r past.Reader, all []catalog.Snapshot) { h.Versions = r.History(ctx, all, path, false) })
	return h, err
}

// Deleted is the files that have gone, in the order of their deletion.
type Deleted struct {
	Files  []past.Gone
	Unread error // why some may be missing
}

// Deleted lists the files that have gone since a time.
func (v Vault) Deleted(ctx context.Context, since time.Time) (d Deleted, err error) {
	err = v.readPast(ctx, &d.Unread, func(r past.Reader, all []catalog.Snapshot) { d.Files = r.Deleted(ctx, all, since, past.Query{}) })
	return d, err
}

// readPast gives read all snapshots that this machine can open, in order. Unread gets the first cause of a gap.
func (v Vault) readPast(ctx context.Context, unread *error, read func(past.Reader, []catalog.Snapshot)) error {
	s, _, err := v.synced(ctx, local.Options{Reads: true})
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.Replica.CheckRead(); err != nil {
		return err
	}
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{})
	if err != nil {
		return err
	}
	var open []catalog.Snapshot
	for _, snap := range catalog.InOrder(all) {
		*unread = cmp.Or(*unread, snap.Closed)
		if snap.Open {
			open = append(open, snap)
		}
	}
	s.Catalog.Examiner().Mark(ctx, open)
	read(past.Reader{
		Failed: func(_ catalog.Snapshot, _ string, err error) { *unread = cmp.Or(*unread, err) },
		Open: func(ctx context.Context, snap catalog.Snapshot) (past.Data, error) {
			return s.Catalog.Read(ctx, snap, nil)
		},
	}, open)
	return context.Cause(ctx)
}
