package bucketcopy

import (
	"cmp"
	"context"
	"errors"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/locked"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/buckets/commits"
)

// Source is one state of the buckets that are copied.
type Source struct {
	table.Reader
	Vault  ident.CID
	Keys   seal.Keys
	Number uint64 // of its last transaction
	Now    time.Time
	Doubt  error // why it may lack writes that were acknowledged
	// MayGoBack lets it replace a copy of a later state: it is known to be the newest, or a person has chosen it.
	MayGoBack bool
	// Unreadable says why the table cannot be read. The Source then has only the locked versions that holds keep.
	Unreadable error
	Locked     *locked.Set // nil if the vault has no buckets

	view      *bucketview.Table // nil if the vault has no buckets
	openState func(ctx context.Context, entry ident.CID) (*tablestore.Snapshot, error)
	later     func(context.Context) accesskeys.Book // nil unless a later state takes something away from keys
	newest    *Newest                               // nil unless KeepClosed was called
}

// Open reads the newest state with its open logs or, unless at is zero, the state at that time. The session's last
// Sync has given st, and needs no quorum. Nothing else may use the session while the Source is read.
func Open(ctx context.Context, s *vault.Session, st poll.Standing, at time.Time) (*Source, error) {
	from := &Source{Reader: noTable{}, Vault: s.Replica.Vault(), Keys: s.Replica.Profile.Keys, Now: s.Replica.Options.Now()}
	if err := s.Replica.CheckRead(); err != nil || !s.Catalog.HasBuckets() {
		return from, err
	}
	open := func(ctx context.Context, l tablestore.Ledger, dir string) (snap *tablestore.Snapshot, err error) {
		if at.IsZero() {
			snap, err = tablestore.OpenNewest(ctx, l, dir)
		} else {
			snap, err = tablestore.OpenAt(ctx, l, at, dir)
		}
		if err == nil {
			from.Number = snap.Number()
		}
		return snap, err
	}
	view, err := bucketview.OpenWith(ctx, s.Replica, st, open)
	if err != nil && at.IsZero() && len(commits.Held(ctx, s.Replica)) > 0 {
		if view, err = bucketview.OpenWithHolds(ctx, s.Replica, st); err == nil {
			from.Unreadable = cmp.Or(view.Doubt, tablestore.ErrNoTable)
		}
	}
	if errors.Is(err, tablestore.ErrNoTable) { // a gateway has only made its claim
		return from, nil
	}
	if err != nil {
		return nil, err
	}
	if from.Locked, err = view.Locked(ctx); err != nil {
		view.Close()
		return nil, err
	}
	from.Reader, from.view, from.Doubt = view, view, cmp.Or(view.Doubt, from.Locked.Doubt)
	from.openState = view.OpenState
	if from.Unreadable != nil {
		from.later = func(ctx context.Context) accesskeys.Book { return laterRevocations(ctx, s, st) }
	}
	from.MayGoBack = view.Doubt == nil || !at.IsZero()
	return from, nil
}

// Empty reports whether the vault has never had a bucket.
func (s *Source) Empty() bool { return s.Locked == nil }

// Close removes the local copy of the table.
func (s *Source) Close() {
	if s.view != nil {
		s.view.Close()
	}
	if s.newest != nil {
		s.newest.Close()
	}
}
