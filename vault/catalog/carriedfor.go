package catalog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
)

// This file holds the rule of how filters and choices treat what this device has carried for others.

// followMakers completes the list of some lanes. A replacement lies in the lane of its carrier, and once
// the original is deleted its device would otherwise seem to lack that backup.
func (cat *Catalog) followMakers(ctx context.Context, listed []Snapshot, lanes []ident.PublicKey, f Filter, tags tagBook) ([]Snapshot, error) {
	unnamed := func(s Snapshot) bool { return !slices.Contains(lanes, s.Maker()) }
	if len(f.Devices) == 0 {
		return listed, nil
	}
	if f.MakersOnly {
		listed = slices.DeleteFunc(listed, unnamed)
	}
	if slices.Contains(lanes, cat.Device()) {
		return listed, nil
	}
	own, _, err := cat.listLane(ctx, cat.Device(), f, tags)
	return append(listed, cat.signedHere(slices.DeleteFunc(own, unnamed))...), err
}

// ErrForeign says that a snapshot is a thief's, or that this machine's home folder has been set back.
var ErrForeign = errors.New("it was carried with this device's key, but this machine has no record of that; name its ID if you trust it, or else another's")

// foreignAmong returns a test for what another machine has carried for other devices with this one's key.
func (cat *Catalog) foreignAmong(all []Snapshot) func(Snapshot) bool {
	signed := map[ident.CID]bool{}
	for _, s := range cat.signedHere(slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return !s.SpeaksForAnother() })) {
		signed[s.Link.CID] = true
	}
	return func(s Snapshot) bool { return s.SpeaksForAnother() && !signed[s.Link.CID] }
}

// trustedLatest is latest, and refuses a foreign one. Taking an older one instead would hide a true backup.
func (cat *Catalog) trustedLatest(all, closed []Snapshot, f Filter, foreign func(Snapshot) bool) (Snapshot, error) {
	snap, err := cat.latest(all, closed, f)
	if err == nil && foreign(snap) {
		return Snapshot{}, fmt.Errorf("the latest snapshot is %.8s: %w", snap.ID(), ErrForeign)
	}
	return snap, err
}

// splitForeign takes the foreign snapshots out of all. Those that are the newest of their source are returned as closed.
func (cat *Catalog) splitForeign(all []Snapshot) (trusted, closed []Snapshot) {
	foreign := cat.foreignAmong(all)
	for _, s := range newestInOrder(all) {
		if foreign(s) {
			closed = append(closed, Snapshot{Link: s.Link, Device: s.Device, Closed: ErrForeign})
		}
	}
	return slices.DeleteFunc(all, foreign), closed
}

// signedHere leaves out what another machine has made with this device's key: a thief could speak for any device.
func (cat *Catalog) signedHere(own []Snapshot) []Snapshot {
	if len(own) == 0 {
		return nil
	}
	cat.finding.Lock()
	defer cat.finding.Unlock()
	cat.FindForeign()
	return slices.DeleteFunc(own, func(s Snapshot) bool { return cat.IsForeign(s.Link.CID) })
}
