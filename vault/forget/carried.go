package forget

import (
	"slices"
	"time"

	"holdfast/vault/catalog"
)

// This file holds what a policy does not believe of a carried snapshot.

// origins returns what gives keep.Snapshot.Origin. What another machine has carried with this device's key is
// counted apart: a thief could otherwise displace the backups of any device.
func (pl *Planner) origins(all []catalog.Snapshot) func(catalog.Snapshot) string {
	if slices.ContainsFunc(all, catalog.Snapshot.SpeaksForAnother) {
		pl.FindForeign()
	}
	return func(snap catalog.Snapshot) string {
		if snap.SpeaksForAnother() && pl.IsForeign(snap.Link.CID) {
			return "foreign " + snap.OriginID()
		}
		return snap.OriginID()
	}
}

// began is zero for a checkpoint of a carrying. That has no files, so it supersedes no checkpoint of the backup.
func began(snap catalog.Snapshot) time.Time {
	if c := snap.Info.Carried; c != nil && c.Unfinished {
		return time.Time{}
	}
	return snap.Info.Started()
}
