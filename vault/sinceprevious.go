package vault

import (
	"context"
	"slices"

	"holdfast/seal"
	"holdfast/vault/snapshot"
)

// SincePrevious tells what a backup has added or changed since this device's last complete backup
// of the same source; see snapshot.Since. It needs read rights.
func (s *Session) SincePrevious(ctx context.Context, r Result, tell func(path string, n *snapshot.Node, existed bool)) error {
	if err := s.CheckRead(); err != nil {
		return err
	}
	var before seal.ChunkID
	made := r.Final.Link
	for _, l := range slices.Backward(s.History.Lanes[s.Device()]) {
		if l.CID == made.CID || l.Entry.Source != made.Entry.Source || s.Releases.IsForgotten(l.CID) || s.IsForeign(l.CID) {
			continue
		}
		snap, err := s.Catalog.Open(ctx, l)
		if err != nil {
			return err
		}
		if snap.Open && !snap.Info.Partial && snap.Info.Carried == nil {
			before = snap.Info.Root
			break
		}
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
	return snapshot.Since(ctx, view, before, r.Snapshot.Root, tell)
}
