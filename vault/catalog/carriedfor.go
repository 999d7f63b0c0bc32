package catalog

import (
	"context"
	"slices"

	"holdfast/internal/ident"
)

// This file holds the rule of how a filter for devices treats what this one has carried for others.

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
	if own = slices.DeleteFunc(own, unnamed); f.MakersOnly { // latest and AllHosts have to see the foreign ones
		own = cat.signedHere(own)
	}
	return append(listed, own...), err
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
