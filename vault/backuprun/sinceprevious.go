package backuprun

import (
	"cmp"
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// SincePrevious tells what a backup has added or changed since this device's last complete backup
// of the same source; see archiver.Since. It needs read rights.
func SincePrevious(ctx context.Context, opened *vault.Session, r Result, tell func(path string, n *snapshot.Node, existed bool)) error {
	s := sessionOf(opened)
	if err := s.CheckRead(); err != nil {
		return err
	}
	made := r.Final.Link
	before, err := s.previousBackup(ctx, made.Entry.Source, func(id ident.CID) bool { return id == made.CID || s.IsForeign(id) })
	if err != nil {
		return err
	}
	snap, err := s.Catalog.Open(ctx, made)
	if err != nil {
		return err
	}
	view, err := s.Catalog.Read(ctx, snap, nil)
	if err != nil {
		return err
	}
	defer view.Close()
	return archiver.Since(ctx, view, before.Info.Root, r.Snapshot.Root, tell)
}

// previousBackup returns this device's last complete backup of a source. Without one the result is
// not Open, and has Closed if there may be one that cannot be opened.
func (s session) previousBackup(ctx context.Context, source [16]byte, skip func(ident.CID) bool) (catalog.Snapshot, error) {
	var closed error
	for _, l := range slices.Backward(s.Replica.History.Lanes[s.Device()]) {
		if l.Entry.Source != source || s.Replica.Releases.IsForgotten(l.CID) || skip(l.CID) {
			continue
		}
		snap, err := s.Catalog.Open(ctx, l)
		if err != nil || snap.Open && !snap.Info.Partial && snap.Info.Carried == nil {
			return snap, err
		}
		closed = cmp.Or(closed, snap.Closed)
	}
	return catalog.Snapshot{Closed: closed}, nil
}

// OpenPrevious returns the archiver.Options.Compare for a dry run of a backup. It needs read rights, and stores nothing.
func OpenPrevious(ctx context.Context, opened *vault.Session, b Backup) (p *archiver.Previous, done func(), err error) {
	s := sessionOf(opened)
	if err := s.CheckRead(); err != nil {
		return nil, nil, err
	}
	sub, err := s.newSubject(b)
	if err != nil {
		return nil, nil, err
	}
	before, err := s.previousBackup(ctx, sub.source(), func(ident.CID) bool { return false })
	if err != nil || !before.Open {
		return archiver.NoPrevious(), func() {}, cmp.Or(err, before.Closed)
	}
	view, err := s.Catalog.Read(ctx, before, nil)
	if err != nil {
		return nil, nil, err
	}
	return archiver.NewPrevious(view, before.Info.Root, before.Info.Span()), func() { view.Close() }, nil
}
