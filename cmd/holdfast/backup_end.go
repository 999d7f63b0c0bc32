package main

import (
	"errors"
	"fmt"

	"holdfast/vault"
)

var (
	errEmptied = errors.New("saved, but a source that held files before is empty; earlier snapshots have those files")
	errBelow   = errors.New("saved, but with less than a safe margin")
)

// backupEnd chooses the exit code of a backup that was acknowledged, by its outcome alone.
func (a *app) backupEnd(r vault.Result) error {
	for _, p := range r.Snapshot.Emptied {
		a.warn("%s held files in the last snapshot and holds none now", fileName(p))
	}
	if r.Snapshot.Stats.Files == 0 && len(r.Snapshot.Emptied) == 0 {
		a.warn("there was no file to back up; the snapshot is empty")
	}
	a.tellNotes(r.Notes)
	a.tellChanged(r.Snapshot.Stats)
	unread := a.unread(r.Snapshot.Stats, r.Unread)
	switch r.Outcome() {
	case vault.OutcomeUnread:
		return unread
	case vault.OutcomeEmptied:
		return withHint(errEmptied, exitUnread, "mount the disk or create the dump, then run the same command again; add --allow-empty if the source is meant to be empty")
	case vault.OutcomeThin:
		return withHint(errBelow, exitBelow, "run the same command again when more operators are up; holdfast status shows the current margin")
	case vault.OutcomeAway:
		a.warn("%s", awayText(r))
	}
	return nil
}

// awayText says what is still to be placed, and that nobody has to do anything for it.
func awayText(r vault.Result) string {
	d, why := r.Durability, ""
	switch len(r.Silent) {
	case 0:
	case 1:
		why = " (" + r.Silent[0] + " does not answer)"
	default:
		why = " (" + some(r.Silent) + " do not answer)"
	}
	return fmt.Sprintf("%s still to be placed%s; the network does it by itself, and the margin is safe until then: at least %d of %d shards of each segment, of which any %d rebuild it",
		plural(d.Missing, "shard"), why, d.MinShards, d.N, d.K)
}
