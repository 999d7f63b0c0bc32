package catalog

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
)

// This file holds the rule of how a choice treats what another machine has signed with this device's key.

// ErrForeign says that a snapshot is a thief's, or that this machine's home folder has been set back.
var ErrForeign = errkind.New(errkind.Invalid, "it was made with this device's key, but this machine has no record of that; name its ID if you trust it, or else another's")

// foreignAmong returns a test for what another machine has made with this device's key. It finds none unless
// this device has carried some of all for others: whatever it signs may then pass for theirs.
func (cat *Catalog) foreignAmong(all []Snapshot) func(Snapshot) bool {
	if !slices.ContainsFunc(all, Snapshot.SpeaksForAnother) {
		return func(Snapshot) bool { return false }
	}
	signed := map[ident.CID]bool{}
	for _, s := range cat.signedHere(slices.Clone(all)) {
		signed[s.Link.CID] = true
	}
	return func(s Snapshot) bool { return !signed[s.Link.CID] }
}

// trustedLatest is latest, and refuses a foreign one. Taking an older one instead would hide a true backup.
func (cat *Catalog) trustedLatest(all, closed []Snapshot, f Filter, foreign func(Snapshot) bool) (Snapshot, error) {
	snap, err := cat.latest(all, closed, f)
	if err == nil && foreign(snap) {
		return Snapshot{}, fmt.Errorf("the latest snapshot is %.8s: %w", snap.ID(), ErrForeign)
	}
	return snap, err
}

// splitForeign takes out the foreign snapshots that have the host of one which this device has carried for
// another. Those that are the newest of their source are returned apart.
func (cat *Catalog) splitForeign(all []Snapshot) (trusted, newest []Snapshot) {
	unsigned, hosts := cat.foreignAmong(all), map[string]bool{}
	for _, s := range all {
		hosts[s.Info.Host] = hosts[s.Info.Host] || s.SpeaksForAnother()
	}
	foreign := func(s Snapshot) bool { return hosts[s.Info.Host] && unsigned(s) }
	for _, s := range newestInOrder(all) {
		if foreign(s) {
			newest = append(newest, s)
		}
	}
	return slices.DeleteFunc(all, foreign), newest
}

// NewestOrForeign returns the snapshots that AllHosts would restore, and the foreign ones that it would report.
func (cat *Catalog) NewestOrForeign(ctx context.Context, f Filter) ([]Snapshot, error) {
	all, err := cat.Snapshots(ctx, f)
	trusted, foreign := cat.splitForeign(all)
	return append(newestInOrder(trusted), foreign...), err
}

// warnForeign tells once of a chosen snapshot that has this device's key, but was made elsewhere.
func (cat *Catalog) warnForeign(snap Snapshot) {
	if snap.Link.Entry.Lane != cat.Device() {
		return
	}
	if foreign, _ := cat.Foreign(); !foreign[snap.Link.CID] { // status tells of a file that cannot be read
		return
	}
	if _, told := cat.toldRecords.LoadOrStore(snap.Link.CID, true); !told {
		cat.Warn("snapshot %.8s has this machine's key, but was made elsewhere and may be a thief's; next: %v", snap.ID(), remedy.Command{"loss", "list"})
	}
}
