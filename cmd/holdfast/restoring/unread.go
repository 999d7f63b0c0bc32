package restoring

import (
	"path"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

// TellUnread says what a snapshot lacks of what was wanted from it, for the backup could not read
// it: the last backup before a disk has failed lacks most, and earlier ones have it.
func TellUnread(a *cli.App, snap catalog.Snapshot, sub string, o restorer.Options) {
	if snap.Info.Partial {
		a.WarnAs(messages.WarnSnapshotLacks, "snapshot %.8s is partial: it lacks what its backup had not finished yet; %v lists the others", snap.ID(), remedy.Command{"snapshots"})
	}
	if snap.Omits(sub) {
		a.WarnAs(messages.WarnSnapshotLacks, "snapshot %.8s lacks the content of %s: it was excluded from the backup", snap.ID(), sub)
	}
	if count, first := restorer.UnreadIn(snap.Info, sub, o); count > 0 {
		a.WarnAs(messages.WarnSnapshotLacks, "snapshot %.8s lacks %s that the backup could not read, such as %s: %s; earlier ones may have them: %v",
			snap.ID(), prose.Plural(int(count), "item"), first.Path, first.Error, remedy.Command{"snapshots"})
	} else if _, more := snap.Info.Missing(); more {
		a.WarnAs(messages.WarnSnapshotLacks, "snapshot %.8s may lack files here: the backup could not read more items than it names; earlier ones may have them: %v",
			snap.ID(), remedy.Command{"snapshots"})
	} else if first, found := restorer.UnreadAround(snap.Info, sub, o); found {
		a.WarnAs(messages.WarnSnapshotLacks, "snapshot %.8s may lack files that match --include: the backup could not read %s: %s; earlier ones may have them: %v",
			snap.ID(), first.Path, first.Error, remedy.Command{"snapshots"})
	}
}

// tellLink says that what was named is a link in the snapshot, and where its files are.
func tellLink(a *cli.App, snap catalog.Snapshot, sub, target string) {
	if target == "" {
		return
	}
	if !path.IsAbs(target) {
		target = path.Join(path.Dir(sub), target)
	}
	a.Warn("%s is a link in the snapshot, and only the link was restored; its target, if it was backed up, is %.8s:%s", sub, snap.ID(), target)
}
