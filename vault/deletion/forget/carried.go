package forget

import (
	"time"

	"holdfast/vault/catalog"
)

// This file holds what a policy does not believe of a carried snapshot.

// began is zero for a checkpoint of a carrying. That has no files, so it supersedes no checkpoint of the backup.
func began(snap catalog.Snapshot) time.Time {
	if c := snap.Info.Carried; c != nil && c.Unfinished {
		return time.Time{}
	}
	return snap.Info.Started()
}
