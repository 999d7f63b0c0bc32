package restoring

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/restore"
)

// printItem names what a dry run would delete, and with -vv every item.
func (r *Restoring) printItem(e snapshot.Event) {
	keepsSnapshotPath := r.JSON && e.Action != snapshot.Deleted // programs look it up in the snapshot
	if e.At != "" && !keepsSnapshotPath && !r.LikeRestic() {
		e.Path = e.At
	}
	if e.Action != snapshot.Deleted || !r.flags.Options.DryRun {
		tellRestored(r.App, e)
		return
	}
	r.Reportf(wouldDeleteMessage{Action: "deleted", Item: e.Path, Path: cli.PathOf(e.Path), Size: e.Size}, "would delete %s\n", cli.FileName(e.At))
}

// PrintFailures lists what was not restored, and then what is not as it was.
func PrintFailures(a *cli.App, sum restorer.Summary) {
	for _, f := range sum.Failures {
		path := cli.PathOf(f.Path)
		m := failureMessage{Error: failureCause{f.Err.Error()}, During: "restore", Item: path.Text, Path: path, damage: damageOf(f.Err)}
		a.ReportErr(m, func() { a.WarnAs(messages.WarnNotRestored, "%s: %s%v", cmp.Or(f.At, f.Path), gapsText(f.Err), f.Err) })
	}
	if more := sum.Failed - int64(len(sum.Failures)); more > 0 {
		a.WarnAs(messages.WarnNotRestored, "and %d more that could not be restored", more)
	}
	if sum.Undeleted > 0 {
		a.Warn("not deleted, because not everything was restored: %s that the snapshot does not have", prose.Plural(int(sum.Undeleted), "item"))
	}
	for _, path := range sum.Own {
		a.Warn("%s: left as it is, because it holds this machine's holdfast keys or state", path)
	}
	for _, path := range sum.Backups {
		a.Warn("%s: the backups that are stored there are left as they are", path)
	}
	if len(sum.Runtime) > 0 {
		a.Say("left the files of the running system as they are: %s", strings.Join(sum.Runtime, ", "))
	}
	for _, f := range sum.Renames {
		a.WarnAs(messages.WarnAltered, "%s: restored as %s: %v", f.Path, f.Name, f.Err)
	}
	if more := sum.Renamed - int64(len(sum.Renames)); more > 0 {
		a.WarnAs(messages.WarnAltered, "and %d more that were restored under another name", more)
	}
	for _, path := range sum.Aside {
		a.Warn("%s: the old database's journal was moved here, because it would damage the restored one", cli.FileName(path))
	}
	for _, path := range sum.Changed {
		a.WarnAs(messages.WarnInconsistent, "%s: it was in use during the backup, and may be inconsistent", cli.FileName(path))
	}
	tellMixed(a, sum.Mixed)
	for _, u := range sum.Unset {
		a.WarnAs(messages.WarnAltered, "%s of %s could not be set, for example of %s: %v; the data is there", u.What, prose.Plural(int(u.Count), "item"), u.Path, u.Err)
	}
	if len(sum.Unknown) > 0 {
		a.WarnAs(messages.WarnAltered, "not known by name on this machine, and restored by number: %s", strings.Join(sum.Unknown, ", "))
	}
}

// tellMixed names the first of the restored folders that kept changing during their backup.
func tellMixed(a *cli.App, folders []string) {
	const most = 10
	names := folders[:min(most, len(folders))]
	if len(names) > 0 {
		a.Say("these folders changed during the backup, and may mix earlier and later files: %s%s",
			strings.Join(names, ", "), prose.Mark(len(folders) > most, " and more"))
	}
}

// maxGaps is how many byte ranges of one file are printed. The report has all.
const maxGaps = 3

// gapsText names the first byte ranges that a file lacks; it is empty if err has none.
func gapsText(err error) string {
	var damage *restorer.Damage
	if !errors.As(err, &damage) {
		return ""
	}
	var ranges []string
	for _, g := range damage.Gaps[:min(len(damage.Gaps), maxGaps)] {
		ranges = append(ranges, fmt.Sprintf("%d-%d", g.Offset, g.Offset+g.Length-1))
	}
	if more := len(damage.Gaps) - len(ranges); more > 0 {
		ranges = append(ranges, fmt.Sprintf("%d more ranges", more))
	}
	return "lacks bytes " + strings.Join(ranges, ", ") + ": "
}

func (r *Restoring) printRestore(e restore.Ended) {
	sum := e.Summary
	r.tellNewer(e)
	r.tellClosed(sum)
	if e.Options.DryRun && sum.Deleted > 0 && slices.ContainsFunc(sum.Failures, stopsDelete) {
		r.Warn("would not be deleted until everything can be restored: %s that the snapshot does not have", prose.Plural(int(sum.Deleted), "item"))
	}
	r.ReportFunc(func() cli.Message {
		m := r.summaryOf(e)
		m.ReplacedBy = r.successors[e.Snapshot.Link.CID].device
		return m
	}, func() {
		verb, gone := "restored", "deleted"
		if e.Options.DryRun {
			verb, gone = "would restore", "would delete"
		}
		newer := ""
		if sum.Newer > 0 && replacesNewer(e.Overwrite) {
			newer = fmt.Sprintf("; %d replaced a newer one", sum.Newer)
		}
		if sum.Kept > 0 {
			newer += fmt.Sprintf("; %d kept with other content", sum.Kept)
		}
		r.Printf("%s %s, %s from %s in %s; %d were there already%s\n", verb, prose.Plural(int(sum.Files), "file"), prose.FormatSize(sum.Bytes), e.Snapshot.Title(), prose.FormatSpan(e.Took), sum.Skipped-sum.Kept, newer)
		if sum.Reused > 0 {
			r.Printf("reused %s of the replaced files, and fetched %s\n", prose.FormatSize(sum.Reused), prose.FormatSize(e.Fetched))
		}
		if sum.Deleted > 0 {
			r.Printf("%s %s that the snapshot does not have\n", gone, prose.Plural(int(sum.Deleted), "item"))
		}
	})
}

func (r *Restoring) summaryOf(e restore.Ended) summaryMessage {
	sum, snap := e.Summary, e.Snapshot
	m := summaryMessage{
		SnapshotID: snapshotID(snap), Bucket: snap.Bucket, Stale: snap.Doubt != nil, Device: snap.Device, Lane: snap.Link.Entry.Lane.String(), Hostname: snap.Info.Host, Time: cli.Time(snap.When()),
		FilesRestored: sum.Files, DirsRestored: sum.Dirs, FilesSkipped: sum.Skipped, FilesFailed: sum.Failed, FilesKept: sum.Kept, FilesClosed: sum.Closed,
		FilesRenamed: sum.Renamed, FilesNewer: sum.Newer, FilesDeleted: sum.Deleted, TotalFiles: sum.Files + sum.Skipped + sum.Failed,
		BytesRestored: sum.Bytes, BytesSkipped: sum.SkippedBytes, TotalBytes: sum.Bytes + sum.SkippedBytes, BytesReused: sum.Reused, BytesFetched: e.Fetched,
		SecondsElapsed: e.Took.Seconds(), DryRun: e.Options.DryRun, Decoded: e.Decoded, Freshness: r.standing.Freshness.String(),
	}
	if r.LikeRestic() { // it counts whole seconds, folders as files, and nothing skipped in the totals
		items := sum.Files + sum.Dirs + sum.Others
		m.SecondsElapsed, m.FilesRestored, m.TotalFiles, m.TotalBytes = float64(int64(e.Took.Seconds())), items, items+sum.Failed, sum.Bytes
	}
	return m
}

// tellNewer says what became of files that were changed after the snapshot.
func (r *Restoring) tellNewer(e restore.Ended) {
	files := fmt.Sprintf("%s, such as %s", prose.Plural(int(e.Summary.Newer), "file"), e.Summary.NewerPath)
	switch {
	case e.Summary.Newer == 0, r.asked:
	case e.Overwrite == restorer.IfOutdated: // tellKept names them
	case !replacesNewer(e.Overwrite):
		r.Say("newer here than in the snapshot, and kept: %s", files)
	case e.Options.DryRun:
		r.Warn("newer here than in the snapshot, and would be replaced: %s; --overwrite if-newer keeps them", files)
	default:
		r.Warn("newer here than in the snapshot, and replaced: %s; --overwrite if-newer keeps them", files)
	}
}

func replacesNewer(o restorer.Overwrite) bool { return o == restorer.IfChanged || o == restorer.Always }

func stopsDelete(f snapshot.Failure) bool {
	return !errors.Is(f.Err, snapshot.ErrEmptySource) && !errors.Is(f.Err, restorer.ErrHoldsBackups)
}
