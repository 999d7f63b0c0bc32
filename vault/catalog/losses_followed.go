package catalog

import (
	"context"
	"slices"

	"holdfast/internal/ident"
)

// This file holds which open losses a snapshot follows. A machine begins another source when its paths change, or when
// it replaces a lost one. The snapshots of that source lack the lost files too, and do not list the loss.
//
// SPEC: A snapshot follows the losses that it lists, and those of the last earlier snapshot of each other source of its machine.

// LossesFollowed is LossesBefore with the losses of the machine's other sources. They may be in other paths.
func (cat *Catalog) LossesFollowed(ctx context.Context, snap Snapshot) []Loss {
	listed := func(s Snapshot) []Loss { return cat.LossesBefore(ctx, s) }
	if open, err := cat.Losses(ctx); err == nil && len(open) == 0 {
		return listed(snap)
	}
	all, _ := cat.Snapshots(ctx, Filter{}) // what fails here also fails the restore
	all, _ = cat.splitForeign(all)
	isRevoked := func(s Snapshot) bool { return cat.History.Revoked[s.Link.Entry.Lane] } // its successor has taken its losses over
	return snap.LossesAmong(slices.DeleteFunc(all, isRevoked), listed)
}

// LossesAmong is LossesFollowed for a vault's snapshots, which come oldest first. Listed returns the open losses that one lists.
func (s Snapshot) LossesAmong(all []Snapshot, listed func(Snapshot) []Loss) []Loss {
	open := listed(s)
	for _, earlier := range s.forerunners(all) {
		for _, l := range listed(earlier) {
			l.Newest, l.Elsewhere = s, &earlier
			open = append(open, l)
		}
	}
	return open
}

// forerunners returns the last snapshot before this one of each other source of its machine, newest first. A host of
// another name counts if all its backups are older than the first of this one, which may have replaced it.
func (s Snapshot) forerunners(all []Snapshot) (found []Snapshot) {
	type source struct {
		lane ident.PublicKey
		id   [16]byte
	}
	all = slices.DeleteFunc(slices.Clone(all), func(other Snapshot) bool { return !other.Open || other.Info.Partial })
	began := slices.IndexFunc(all, func(other Snapshot) bool { return other.Info.Host == s.Info.Host })
	goesOn := map[string]bool{}
	for _, other := range all[max(began, 0):] {
		goesOn[other.Info.Host] = other.Info.Host != s.Info.Host
	}
	seen := map[source]bool{{s.Link.Entry.Lane, s.Link.Entry.Source}: true}
	for _, other := range slices.Backward(all) {
		of := source{other.Link.Entry.Lane, other.Link.Entry.Source}
		if seen[of] || goesOn[other.Info.Host] || other.When().After(s.When()) {
			continue
		}
		seen[of] = true
		found = append(found, other)
	}
	return found
}
