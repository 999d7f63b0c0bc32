package inspectcmd

import (
	"cmp"
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

// deletedMessage is printed by find --deleted for each file that has gone.
type deletedMessage struct {
	placedEntry
	Snapshot     string   `json:"snapshot"`               // has its last version
	SnapshotTime cli.Time `json:"snapshot_time,omitzero"` // of that snapshot
	GoneIn       string   `json:"gone_in"`                // the first snapshot that shows its deletion
	GoneTime     cli.Time `json:"gone_time,omitzero"`     // of that snapshot
	Hostname     string   `json:"hostname"`

	Flaws []catalog.FlawKind `json:"flaws,omitempty"` // of that snapshot at this path: loss, missing_disk or torn_database
}

func (deletedMessage) MessageType() string { return "deleted_file" }

// findDeleted lists what has gone, or writes it into the target.
func (q *inquiry) findDeleted(ctx context.Context, f findFlags) error {
	since := f.period.First
	if since.IsZero() {
		since = cmp.Or(f.period.Last, q.Clock()).Add(-past.UsualLookBack)
	}
	f.period.First = time.Time{} // an earlier snapshot has what the first one of the period lacks
	all, err := q.choose(ctx, f.pastFlags)
	if err != nil {
		return err
	}
	q.examiner().Mark(ctx, all)
	gone := q.reader.Deleted(ctx, all, since, f.query)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if len(gone) == 0 {
		if err := q.checkBackedUp(ctx, all, f.paths); err != nil {
			return err
		}
	}
	if !f.reverse {
		slices.SortStableFunc(gone, func(a, b past.Gone) int { return b.By.When().Compare(a.By.When()) })
	}
	q.Buffered(func() { q.printGone(gone, f.style) })
	q.warnOfFlawed(ctx, gone)
	q.warnOfUnread(all)
	q.warnOfMissingDisk(gone)
	q.Record(findSummaryMessage{Hits: len(gone), Snapshots: len(all), Complete: q.isComplete()})
	switch {
	case len(gone) == 0:
		q.Say("no backup since %s shows a deleted file%s; --since looks further back", typed.FormatTime(since), prose.Mark(f.isNarrowed(), " that matches"))
		q.Say("what has gone since the newest backup is still in it: %v", remedy.Command{"restore", "latest", "--target", "DIR"})
	case f.target != "":
		return q.writeGone(ctx, gone, f.target)
	case q.found != nil:
		q.Say("%s gone since %s", prose.Plural(len(gone), "file"), typed.FormatTime(since))
	default:
		q.Say("%s gone since %s; to write them into a new folder: %v", prose.Plural(len(gone), "file"), typed.FormatTime(since), withTarget(q.Args))
	}
	return nil
}

// checkBackedUp fails if one of some paths is in no snapshot, and warns if it leads through a link.
// An empty list would suggest that nothing is missing there.
func (q *inquiry) checkBackedUp(ctx context.Context, all []catalog.Snapshot, paths []string) error {
	for _, path := range paths {
		version := q.newestVersion(ctx, all, path)
		if version == nil {
			return q.absent(path, len(all))
		}
		if real := leadsTo(version); real != path {
			q.Warn("%s leads to %s, and find follows no link; to look there: %v",
				cli.FileName(path), cli.FileName(real), remedy.Command{"find", "--deleted", snapshot.PatternOf(real)})
		}
	}
	return nil
}

// newestVersion returns nil if no snapshot has a path. The newest snapshot usually has it.
func (q *inquiry) newestVersion(ctx context.Context, all []catalog.Snapshot, path string) *past.Version {
	for _, s := range slices.Backward(all) {
		if versions := q.reader.History(ctx, []catalog.Snapshot{s}, path, false); len(versions) > 0 {
			return versions[0]
		}
	}
	return nil
}

// leadsTo returns the path of a version, or its target if it is a link.
func leadsTo(v *past.Version) string {
	if v.Node.Type != snapshot.Symlink {
		return v.Path
	}
	target := string(v.Node.Target)
	if snapshot.IsAbsolute(target) {
		return snapshot.PathIn(target)
	}
	return path.Join(path.Dir(v.Path), target)
}

func (q *inquiry) printGone(gone []past.Gone, style nodeStyle) {
	messageOf := func(g past.Gone) deletedMessage {
		return deletedMessage{
			placedEntry: placedEntry{cli.PathOf(g.Path), entryOf(q.App, g.Node)}, Hostname: g.Last.Info.Host,
			Snapshot: g.Last.ID(), SnapshotTime: cli.Time(g.Last.When()), GoneIn: g.By.ID(), GoneTime: cli.Time(g.By.When()),
			Flaws: g.Last.FlawKinds(g.Path),
		}
	}
	q.ReportEach(gone, messageOf, func() {
		for _, g := range gone {
			q.Printf("%s  ", snaps.TimeText(q.App, g.By.When()))
			printEntry(q.App, g.Last.ID()[:8]+":"+g.Path, g.Node, style)
		}
	})
}

// warnOfFlawed says where a last version may be of no use, such as after an attack.
func (q *inquiry) warnOfFlawed(ctx context.Context, gone []past.Gone) {
	p := matchPrinter{App: q.App}
	for _, g := range gone {
		p.noteFlaws(g.Last, g.Path)
	}
	p.warnOfFlaws(ctx, q.examiner())
}

// warnOfUnread names what the newest backups could not read, such as a source that is missing. It may be gone too.
func (q *inquiry) warnOfUnread(all []catalog.Snapshot) {
	for i, s := range all {
		if len(s.Info.Unread) == 0 || slices.ContainsFunc(all[i+1:], s.SameSource) {
			continue
		}
		path := string(s.Info.Unread[0].Path)
		q.Warn("the newest backup could not read %s, which may be gone too; for its earlier versions: %v", cli.FileName(path), remedy.Command{"history", path})
	}
}

// warnOfMissingDisk says that files may still be on a disk that the backup has not seen.
func (q *inquiry) warnOfMissingDisk(gone []past.Gone) {
	for _, g := range gone {
		if slices.Contains(g.By.FlawKinds(g.Path), catalog.MissingDisk) {
			q.Warn("%s was in a folder that has become empty; if its disk is not mounted, the files may still be there", cli.FileName(g.Path))
			return
		}
	}
}

// isNarrowed reports whether patterns or other conditions choose among the files.
func (f findFlags) isNarrowed() bool {
	conditions := f.query
	conditions.Names = nil
	return !f.query.Names.Empty() || conditions != past.Query{}
}

// withTarget returns the typed command with the flag that writes the files.
func withTarget(args []string) remedy.Command {
	end := len(args)
	if at := slices.Index(args, "--"); at >= 0 {
		end = at
	}
	return slices.Insert(slices.Clone(args), end, "--target", "DIR")
}

// isFromHere reports whether a pattern is a path that begins at the working directory, such as . or ../shop.
func isFromHere(pattern string) bool {
	first, _, _ := strings.Cut(filepath.ToSlash(pattern), "/")
	return first == "." || first == ".."
}

// pathOf returns the path in a snapshot, if a pattern names exactly one.
func pathOf(pattern string) (_ string, isPath bool) {
	if isFromHere(pattern) {
		return snapshot.PathIn(cli.Absolute(pattern)), true
	}
	hasWildcard := strings.ContainsAny(filepath.ToSlash(pattern), `*?[\`)
	return snaps.PathIn(pattern), snapshot.IsAbsolute(pattern) && !hasWildcard
}
