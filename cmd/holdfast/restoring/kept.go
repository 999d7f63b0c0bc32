package restoring

import (
	"fmt"
	"maps"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/restore"
)

// This file says what a restore has left as it was, and how to get the snapshot's version all the same.

// keptMessage is printed by restore and recover for each file that differs from the snapshot's, and stays because no flag allows replacing it.
type keptMessage struct {
	cli.Path // on the disk
}

func (keptMessage) MessageType() string { return "kept" }

// tellKept names the files that stay by default. The command that replaces them is in the error, unless that tells of something worse.
func (r *Restoring) tellKept(out restore.Outcome) {
	paths := keptPaths(out)
	for i, path := range paths {
		r.Report(keptMessage{cli.PathOf(path)}, func() {
			switch {
			case i >= snapshot.MaxFailures:
			case out.KeptSets[path]:
				r.Warn("%s: the files of this database or repository must fit together, and some differ from the snapshot's, so the whole folder %s",
					cli.FileName(path), r.flags.kept())
			default:
				r.Warn("%s: differs from the snapshot's version, and %s", cli.FileName(path), r.flags.kept())
			}
		})
	}
	if more := len(paths) - snapshot.MaxFailures; more > 0 {
		r.Annotate(func() { r.Warn("and %d more that differ; --report FILE lists them all", more) })
	}
	for _, db := range out.KeptInUse {
		r.Warn("%s; stop that program before you replace its files", db)
	}
	isOutranked := out.Verdict() != restore.Kept && len(out.Losses) == 0
	if len(paths) > 0 && isOutranked && !out.Mixed {
		r.Warn("to replace the files that differ, %srun the same command with --overwrite if-changed", moveSetsAway(out))
	}
}

func keptPaths(out restore.Outcome) []string {
	return slices.Compact(slices.Sorted(maps.Values(out.Kept)))
}

func (f *Flags) kept() string {
	if f.Options.DryRun {
		return "would be kept"
	}
	return "was kept"
}

func (r *Restoring) errKept(out restore.Outcome) error {
	paths := keptPaths(out)
	files := prose.Plural(len(paths), "file")
	if len(out.KeptSets) > 0 {
		files = prose.Plural(len(paths), "item")
	}
	if out.Mixed {
		return exit.WithHint(fmt.Errorf("kept, and perhaps from an earlier run's snapshots: %s", files), exit.Unread, "run the same command with an empty --target")
	}
	err := fmt.Errorf("changed since the snapshot, and kept: %s, such as %s; everything else was restored", files, cli.FileName(paths[0]))
	if r.flags.Options.DryRun {
		err = fmt.Errorf("changed since the snapshot, and would be kept: %s, such as %s", files, cli.FileName(paths[0]))
	}
	replace := commandLine(r.Args).with("--overwrite", "if-changed")
	return exit.WithHint(err, exit.Unread, "if the changes are wanted, nothing is left to do; to give them up and replace all these files, "+
		moveSetsAway(out)+"run: "+replace.String())
}

// moveSetsAway words the step that comes before a restore over folders whose files must fit together. It is empty
// without such a folder. Replacing their files is not enough, since those that the snapshot lacks would stay.
func moveSetsAway(out restore.Outcome) string {
	var names []string
	for _, path := range slices.Sorted(maps.Keys(out.KeptSets)) {
		names = append(names, fmt.Sprint(cli.FileName(path)))
	}
	if len(names) == 0 {
		return ""
	}
	return "first move away all that is in " + prose.Some(names) + ", since newer files there would damage the restored ones, and then "
}

// tellClosed says that permissions have stayed tighter than the snapshot's. That is no failure, but even a quiet restore says it.
func (r *Restoring) tellClosed(sum restorer.Summary) {
	if sum.Closed > 0 {
		r.Warn("the snapshot has wider permissions, which were not restored: %s, such as %s; --overwrite if-changed restores them too",
			prose.Plural(int(sum.Closed), "item"), cli.FileName(sum.ClosedPath))
	}
}
