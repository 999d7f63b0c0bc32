package catalog

import (
	"context"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault/replica/history"
)

// This file holds the rule of which snapshot a backup is compared with, to notice a loss.

// kinship says why an earlier snapshot of the same paths is of this machine. A higher one is better evidence.
type kinship int

const (
	unrelated kinship = iota
	replacedDevice
	sameHost
	sameDevice
)

// Predecessor returns the snapshot that this device's next backup of a source continues. It is not Open if there is none.
//
// SPEC: A backup's predecessor is the last snapshot of the same paths on the same machine.
func (cat *Catalog) Predecessor(ctx context.Context, next snapshot.Snapshot, source [16]byte) (best Snapshot, err error) {
	if best, err = cat.LastBackup(ctx, cat.Device(), source); err != nil || best.Link.CID.Defined() {
		return best, err
	}
	foreign, err := cat.Foreign()
	if err != nil {
		return best, err
	}
	closest := unrelated
	for _, lane := range cat.DeviceLanes() {
		for _, links := range slices.Backward(cat.bySource(lane)) {
			if links[0].Entry.Source != source && (next.Within || closest == sameDevice) {
				continue
			}
			last, _, err := cat.lastOf(ctx, slices.DeleteFunc(links, func(l history.Link) bool { return foreign[l.CID] }))
			if err != nil {
				return Snapshot{}, err
			} else if last == nil {
				continue
			}
			if k := cat.kinshipOf(*last, next); k > closest || k == closest && k != unrelated && last.When().After(best.When()) {
				best, closest = *last, k
			}
		}
	}
	return best, nil
}

func (cat *Catalog) kinshipOf(old Snapshot, next snapshot.Snapshot) kinship {
	if !haveSamePaths(old.Info, next) {
		return unrelated
	}
	maker, own, h := old.Maker(), cat.Device(), cat.History
	host, ownNames := old.Info.Host == next.Host, old.Info.OwnName && next.OwnName
	switch {
	case maker == own && old.FromMaker() && (host || ownNames):
		return sameDevice
	case maker == own: // a host that it backs up by --host, or a copy that was kept apart
		return unrelated
	case host && (h.Revoked[maker] || !old.FromMaker() || h.DeviceName(maker) == h.DeviceName(own)):
		return sameHost
	}
	isNew := len(h.Lanes[own]) == 0 || about(h.Lanes[own][0]).After(old.When())
	if ownNames && isNew && h.Revoked[maker] && cat.Options.Now().Sub(old.When()) < loss.Old {
		return replacedDevice
	}
	return unrelated
}
