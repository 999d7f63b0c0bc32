package restoring

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/poll"
	"holdfast/recovery/settings"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

// RestoreSource is where a restore reads, and what there is to say about that.
type RestoreSource struct {
	restore.Source
	network  progress.TheLine // nil without a network
	standing poll.Standing
	Opened   func(catalog.Snapshot)    // told of each snapshot of all hosts before it is restored; may be nil
	Lacking  func(catalog.Snapshot)    // told of each snapshot that was not restored whole; may be nil
	Typed    string                    // SNAP[:PATH] as it was typed, if one snapshot is restored
	Machines func() []settings.Machine // tells which hosts were replaced; may be nil
}

// Restoring is one restore command. It prints what its Run does.
type Restoring struct {
	*cli.App
	RestoreSource
	Run *restore.Run

	flags    Flags
	report   *report
	progress acrossHosts
	room     neededRoom
	asked    bool // the user was asked about changed files
	wasEmpty bool // the target, before the restore

	successors map[ident.CID]successor // see findSuccessors

	// unselected are the snapshots of which --include has selected nothing. What they lack is told after
	// the patterns, since one that meets an unread path counts as matched.
	unselected []restore.Ended
}

// RestoreFrom runs do, which calls Hosts or Single, and ends with the report and the exit code.
func RestoreFrom(a *cli.App, src RestoreSource, f Flags, do func(*Restoring) error) error {
	r := &Restoring{App: a, RestoreSource: src, flags: f, report: newReport(a, f), room: neededRoom{}}
	r.wasEmpty = restore.EmptyFolder(f.Options.Target)
	if err := r.report.begin(); err != nil {
		return err
	}
	cfg := restore.Config{Options: f.Options, First: f.passes, Earlier: r.report.earlier, Tell: r.tell, Watch: r.showProgress}
	cfg.Options.Target, cfg.OverwriteInUse = f.target(), f.OverwriteInUse
	if a.IsInteractive() && !f.NeverAsks {
		cfg.Ask = r.askChanged
	}
	r.Run = restore.New(src.Source, cfg)
	err := explainTarget(a, f.Options.Target, r.explainInUse(do(r)))
	r.room.warn(a)
	out := r.Run.Outcome()
	if err == nil {
		r.tellUnmatched(out)
	}
	for _, e := range r.unselected {
		TellUnread(a, e.Snapshot, e.Path, e.Options)
	}
	r.tellKept(out)
	r.tellHeldBack(out)
	if out.Decides(err) {
		err = r.exitOf(out)
	}
	if !errors.Is(err, context.Canceled) {
		r.tellLossChoice(out)
	}
	return r.report.finish(err)
}

// Single restores one snapshot, or what is in sub. Latest says that it was not named by its ID.
func (r *Restoring) Single(ctx context.Context, snap catalog.Snapshot, sub string, latest bool) error {
	if err := r.Run.CheckSingle(ctx, snap, sub, latest); err != nil {
		return err
	}
	if err := r.report.start(); err != nil {
		return err
	}
	r.tellCarried(snap)
	return explainRefusal(r.Run.Single(ctx, snap, sub, latest), snap)
}

// Hosts restores the newest snapshot of every host and source.
func (r *Restoring) Hosts(ctx context.Context, hosts catalog.AllHosts) error {
	if err := r.Run.CheckHosts(ctx, hosts); err != nil {
		return err
	}
	if before := r.flags.Before; before != nil {
		if err := before(ctx, r.Source, hosts); err != nil {
			return err
		}
	}
	if err := r.report.start(); err != nil {
		return err
	}
	for _, snap := range hosts.Snapshots() {
		r.tellCarried(snap)
	}
	r.successors = r.findSuccessors(hosts)
	r.progress.expect(hosts.Snapshots(), r.flags.Options)
	return r.Run.Hosts(ctx, hosts)
}

// explainRefusal adds the next step to an error of a restore of one snapshot.
func explainRefusal(err error, snap catalog.Snapshot) error {
	var refused *restore.DeleteError
	switch {
	case errors.As(err, &refused) && snap.Bucket != "":
		return explainBucketRefusal(refused)
	case errors.As(err, &refused):
		hint := remedy.Stepf("restore without --delete, or choose another snapshot: %v", remedy.Command{"snapshots"})
		if errors.Is(err, snapshot.ErrRelative) {
			hint = remedy.Stepf("restore into an empty folder, without --delete")
		}
		if errors.Is(err, restorer.ErrExclusionsUnknown) {
			hint = remedy.Stepf("repeat all of that backup's exclusions with --exclude or --exclude-file, or add --nothing-excluded if it had none; --dry-run then lists what would be deleted")
		}
		return exit.WithRemedy(fmt.Errorf("--delete cannot be used with snapshot %.8s: %w", snap.ID(), refused.Why), exit.Usage, hint)
	case errors.Is(err, restorer.ErrDeleteUnsafe):
		return exit.WithHint(err, exit.Usage, "restore without --delete, or into another folder")
	}
	return snaps.NotInside(err, snap)
}

// askChanged asks whether files that may have changed since the snapshot are to be replaced.
func (r *Restoring) askChanged(ctx context.Context, target string, found restorer.Summary) bool {
	cli.Writef(r.Err, "changed in %s since the snapshot: %s, such as %s. Replace them? [y/N] ", cli.FileName(target), prose.Plural(int(found.Kept), "file"), cli.FileName(found.KeptPaths[0]))
	r.asked = true
	line, _ := r.ReadKeys(ctx, 0) // no answer is no
	word := strings.ToLower(strings.TrimSpace(string(line)))
	return word == "y" || word == "yes"
}
