package backupcmd

import (
	"cmp"
	"slices"

	"holdfast/app/backup"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/backuprun"
	"holdfast/vault/jobs"
)

// tellSources says what a backup, or its dry run, has found wrong with its sources. The error is about the unread ones.
func tellSources(a *cli.App, r backuprun.Result, ifEmpty string) error {
	for _, p := range r.Snapshot.Emptied {
		if slices.Contains(r.Unmounted, string(p)) {
			a.WarnAs(messages.WarnEmpty, "the disk of %s is not mounted, and most of its files are gone", cli.FileName(p))
		} else if !isUnread(p, r.Unread) || len(r.Notes.Stalled) == 0 {
			a.WarnAs(messages.WarnEmpty, "%s held files in the last snapshot and holds none now", cli.FileName(p))
		}
	}
	if r.Snapshot.Stats.Files == 0 && len(r.Snapshot.Emptied) == 0 {
		a.WarnAs(messages.WarnEmpty, "there was no file to back up%s; %s", prose.Mark(len(r.Notes.Keys) > 0, ", because no backup stores secret keys or the recovery kit"), ifEmpty)
	}
	tellNotes(a, r.Notes)
	tellChanged(a, r.Snapshot.Stats, r.Notes.Changed)
	tellTorn(a, r.Notes)
	tellVanished(a, r.Snapshot.Stats, r.Notes)
	tellLateStalls(a, r)
	return tellUnreadFile(a, r.Snapshot.Stats, r.Unread)
}

// backupEnd chooses the exit code of a backup that was acknowledged, by its outcome alone.
func backupEnd(a *cli.App, req backup.Request, r backup.Result) error {
	unread := tellSources(a, r.Result, "the snapshot is empty")
	torn := tellTornDatabases(a, req, r)
	switch r.Outcome() {
	case backuprun.OutcomeUnread, backuprun.OutcomeTorn:
		failure := cmp.Or(unread, torn)
		if len(r.Snapshot.Emptied) == 0 && r.Durability.MinShards >= r.Durability.Safe {
			return jobs.UnreadError{Err: failure}
		}
		return failure
	case backuprun.OutcomeEmptied:
		return exit.WithHint(snaps.ErrEmptied, exit.Unread, "mount the disk or create the dump, then run the same command again; add --allow-empty if the source is meant to be empty")
	case backuprun.OutcomeThin:
		return exit.AwaitNodes(snaps.ErrBelow, exit.Below, remedy.Stepf("run the same command again when more operators are up; %v shows the current margin", remedy.Command{"status"}))
	case backuprun.OutcomeAway:
		a.WarnAs(messages.WarnSpareMissing, "%v", awayText(a, r.Result))
	}
	return nil
}

// awayText says what is still to be placed, and whether that happens by itself.
func awayText(a *cli.App, r backuprun.Result) remedy.Remedy {
	if a.HidesNetwork() {
		return remedy.Stepf("some spare data is still to be written, and the snapshot is safe until then; %v says what the disks need", remedy.Command{"status"})
	}
	why := ""
	switch down := r.Refused.Others(r.Silent); len(down) {
	case 0:
	case 1:
		why = " (" + down[0] + " does not answer)"
	default:
		why = " (" + prose.Some(down) + " do not answer)"
	}
	why += prose.Mark(len(r.Refused) > 0, " ("+r.Refused.String()+")")
	by := remedy.Stepf("the network does it by itself")
	if len(r.Full) > 0 {
		why, by = why+" (no space at "+prose.Some(r.Full)+")", remedy.Stepf("%v says what that takes", remedy.Command{"status"})
	}
	return remedy.Stepf("some spare data is still to be placed%s; %v, and the snapshot is safe until then", why, by)
}
