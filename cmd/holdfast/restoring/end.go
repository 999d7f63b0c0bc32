package restoring

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/snapshot"
	"holdfast/vault/failure"
	"holdfast/vault/restore"
)

var (
	errNotRestored = failure.WorkError{Work: "some files could not be restored; they are listed above"}
	errRenamed     = errors.New("everything was restored, some of it under other names; they are listed above")
	errSkipped     = errors.New("restored, but without the files of some snapshots")
	errUnset       = errors.New("all data was restored, but not every owner, mode, time or attribute; see above")
)

// exitOf words the verdict, with its exit code and the next step.
func (r *Restoring) exitOf(out restore.Outcome) error {
	switch out.Verdict() {
	case restore.NothingMatches:
		names := strings.Join(r.flags.moreInclude.asTyped("include", out.UnmatchedInclude), " or ")
		return exit.WithHint(fmt.Errorf("nothing matches %s, and nothing was restored", names), exit.Usage, patternsBegin(out))
	case restore.Lost:
		return exit.WithHint(errNotRestored, exit.Lost, afterLoss(out, r.Terms))
	case restore.OutOfReach:
		return exit.AwaitNodes(errNotRestored, exit.OutOfReach, remedy.Stepf("run the same command again when more nodes are up; it continues"))
	case restore.Failed:
		if out.Failed == out.Withheld {
			return exit.WithHint(errNotRestored, exit.Unread, "to get those files too, give --target an empty folder")
		}
		if out.InTheWay > 0 {
			return exit.WithHint(errNotRestored, exit.Unread, "move away what is in the way and run the same command again, or give --target an empty folder")
		}
		return exit.WithHint(errNotRestored, exit.Unread, "see the reasons above; the same command continues")
	case restore.Kept:
		return r.errKept(out)
	case restore.AfterLoss:
		return errAfterLoss()
	case restore.Skipped:
		return exit.WithHint(errSkipped, exit.Unread, "the warnings name the snapshots and the next step; --host, --path or --tag leave them out")
	case restore.HasFlaw:
		return errFlawed(out)
	case restore.Stale:
		return snaps.StaleBucket(errStale)
	case restore.Renamed:
		return exit.WithHint(errRenamed, exit.Unread, "the target's file system does not allow all of the names; to keep them, restore to another file system")
	case restore.Unset:
		return exit.WithHint(errUnset, exit.Unread, "this user or the target's file system cannot set them; run the same command as root, or restore to another file system")
	default:
		return nil
	}
}

func afterLoss(out restore.Outcome, choice prose.Terms) string {
	switch {
	case out.OutOfReach:
		return "some of the files listed above are lost; run the same command again for the others when " + choice.Of("more nodes are up", "all disks are there")
	case out.Otherwise || len(out.Kept) > 0:
		return "some of the files listed above are lost; others failed for the reasons given, or were kept as they are; --partial writes what is left of damaged files"
	}
	return "the files listed above are lost; everything else was restored; --partial writes what is left of damaged files"
}

// tellUnmatched names each pattern that matched nothing, in a line of its own, since a long warning is cut.
// If nothing was restored for that, the error names them.
func (r *Restoring) tellUnmatched(out restore.Outcome) {
	if out.Verdict() == restore.NothingMatches {
		return
	}
	begin := patternsBegin(out)
	for _, name := range slices.Concat(r.flags.moreInclude.asTyped("include", out.UnmatchedInclude), r.flags.moreExclude.asTyped("exclude", out.UnmatchedExclude)) {
		r.Warn("nothing matches %s; %s", name, begin)
	}
}

// asTyped puts its flag before each pattern.
func (m morePatterns) asTyped(name string, patterns []string) (out []string) {
	folded := map[string]bool{}
	for _, p := range m.folded {
		folded[snapshot.PatternFrom("/", p)] = true
	}
	for _, p := range patterns {
		if folded[p] {
			out = append(out, fmt.Sprintf("--i%s %q", name, p))
		} else {
			out = append(out, fmt.Sprintf("--%s %q", name, p))
		}
	}
	return out
}

// patternsBegin shows how to write a pattern that matches.
func patternsBegin(out restore.Outcome) string {
	at := out.Patterns
	begin := fmt.Sprintf("patterns begin at %s in the snapshot", at.Begin)
	for _, p := range slices.Backward(out.UnmatchedInclude) {
		if rest, whole := strings.CutPrefix(p, at.Begin+"/"); whole {
			return fmt.Sprintf("%s: --include %q", begin, "/"+rest)
		}
	}
	if at.Example != "" {
		begin += fmt.Sprintf(", for example --include %q", at.Example)
	}
	return begin
}
