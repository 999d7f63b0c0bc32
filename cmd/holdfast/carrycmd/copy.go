package carrycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/datakind"
	"holdfast/vault/failure"
)

// copyFlags are the flags of `copy`.
type copyFlags struct {
	carry.Selection
	to      string
	dryRun  bool
	join    bool
	buckets bool
}

func CopyCommand(a *cli.App) *cobra.Command {
	var f copyFlags
	c := &cobra.Command{
		Use: "copy --to VAULT [SNAP...]", Short: "copy snapshots or buckets to a second vault",
		Long: "Copies the named snapshots, or all complete ones that match, with their times, hosts, tags and holds.\n" +
			"This machine must be able to read both vaults. The command can run every night and be interrupted:\n" +
			"it skips what was copied before, also if the copy was deleted since, unless you name it.\n\n" +
			"With --buckets it makes the destination's buckets and IPFS pins equal to the source's instead.\n" +
			"It says which kinds of data it has left out. To give up a vault, use holdfast vault move.\n\n" +
			"Exit codes: 0 done; 3 some items were not copied; 4 new or earlier copies lack a safe margin;\n" +
			"20 too few members answer.",
		Example: "  holdfast copy --vault shop --to archive\n  holdfast copy --vault shop --to archive latest --host web-01\n  holdfast copy --vault shop --to archive --buckets",
		RunE: func(c *cobra.Command, args []string) error {
			if f.Refs = args; f.to == "" {
				return exit.Usagef("--to is needed: the vault that receives the copies")
			}
			if f.buckets {
				return gateways.ExplainTask(copyBuckets(c.Context(), a, f))
			}
			return copySnapshots(c.Context(), a, f)
		},
	}
	c.Flags().StringVar(&f.to, "to", "", "name or ID of the vault that receives the copies")
	c.Flags().BoolVarP(&f.dryRun, "dry-run", "n", false, "only list what would be copied")
	c.Flags().BoolVar(&f.Filter.Objects, "objects", false, "also copy objects stored with holdfast put")
	c.Flags().BoolVar(&f.buckets, "buckets", false, "copy buckets with their versions and locks, and IPFS pins, in place of snapshots")
	c.Flags().BoolVar(&f.join, "join", false, "this machine's backups in the destination continue the copied series")
	snaps.FilterFlags(c, &f.Filter)
	a.LineFlags(c)
	return c
}

// openToCarry opens a vault up to date, and with write ready for adding.
func openToCarry(ctx context.Context, a *cli.App, write bool) (*vault.Session, poll.Standing, error) {
	if !write {
		return a.Synced(ctx)
	}
	s, err := a.OpenToAdd(ctx)
	if err != nil {
		return nil, poll.Standing{}, err
	}
	st, err := s.Begin(ctx)
	if err != nil {
		s.Close()
		return nil, st, err
	}
	a.WarnStanding(st)
	return s, st, nil
}

func copySnapshots(ctx context.Context, a *cli.App, f copyFlags) error {
	from, source, err := openToCarry(ctx, a, false)
	if err != nil {
		return err
	}
	defer from.Close()
	a.Vault = f.to
	to, destination, err := openToCarry(ctx, a, !f.dryRun)
	if err != nil {
		return fmt.Errorf("--to: %w", err)
	}
	defer to.Close()
	if f.dryRun {
		a.WarnIfCannotAdd(to)
	}
	plan, err := carry.PlanCopy(ctx, from, to, f.Selection)
	if errors.Is(err, carry.ErrSameVault) {
		return exit.BadValue("to", err)
	}
	if err != nil {
		return err
	}
	plan.Join = f.join
	snaps.TellUnmatchedFilter(ctx, from, f.Filter, a.Warn)
	warnStaleTags(ctx, a, plan, f.to)
	thin, err := plan.CheckPresent(ctx)
	if err != nil {
		return fmt.Errorf("check earlier copies: %w", err)
	}
	made := map[string]string{}
	if !f.dryRun {
		err = progress.Carrying(ctx, a, to, func(b backuprun.Backup) error {
			return plan.Run(ctx, b, func(snap catalog.Snapshot, r backuprun.Result) {
				made[snap.ID()], thin = r.ID(), thin || r.Durability.MinShards < r.Durability.Safe
			})
		})
	}
	kinds, unlisted := kindsOf(ctx, from, f, plan, made)
	printCopies(a, plan, made, kinds, f.dryRun)
	plan.Thin = plan.Thin || thin
	return endCopy(a, plan, cmp.Or(err, unlisted), cmp.Or(partlyKnown(from, source), partlyKnown(to, destination)))
}

// partlyKnown returns an error if a vault may have snapshots, deletions or revocations that the run has not seen.
func partlyKnown(s *vault.Session, st poll.Standing) error {
	if err := st.Enough(); err != nil {
		return exit.AwaitNodes(failure.WorkError{Work: fmt.Sprintf("only the known snapshots of vault %s were considered", s.Replica.Profile.Name), Err: err}, exit.Network,
			remedy.Stepf("run the same command when more members answer; %v names the silent ones", remedy.Command{"status"}))
	}
	return nil
}

// endCopy chooses the exit code.
func endCopy(a *cli.App, plan *carry.Copy, err, stale error) error {
	if plan.Unsaved != nil {
		a.Warn("%v", plan.Unsaved)
	}
	switch {
	case errors.Is(err, carry.ErrLeaving):
		return exit.WithHint(err, exit.Unread, "keep the originals; the same command copies them again")
	case errors.Is(err, check.ErrLostMeanwhile):
		return exit.WithHint(err, exit.Unread, "keep the originals; the same command names each copy that is out of reach")
	case err != nil:
		return err
	case len(plan.Skipped) > 0:
		return exit.WithHint(fmt.Errorf("%s could not be copied", prose.Plural(len(plan.Skipped), "snapshot")), exit.Unread, "the warnings say why; the same command tries only these again")
	case plan.Thin:
		return exit.AwaitNodes(snaps.ErrBelow, exit.Below, remedy.Stepf("the network completes the copies when more operators are up; %v shows the margin", remedy.Command{"status"}))
	case stale != nil:
		return stale
	case plan.Unsaved != nil:
		return exit.WithHint(errors.New("the source's revocations were not saved; see above"), exit.Failed, "run the same command again before the destination's next forget")
	}
	return a.Written(nil, remedy.Stepf("free disk space and run the same command again"))
}

func warnStaleTags(ctx context.Context, a *cli.App, plan *carry.Copy, to string) {
	stale, err := plan.StaleTags(ctx)
	if err != nil {
		a.Warn("the tags of earlier copies were not compared: %v", err)
	}
	for _, s := range stale {
		a.Warn("snapshot %.8s was retagged (added %q, removed %q), and keep rules for its copy do not see that; next: %v with --add or --remove",
			s.Source, s.Added, s.Removed, remedy.Command{"tag", "--vault", to, fmt.Sprintf("%.8s", s.Copy)})
	}
}

// printCopies takes the IDs of the copies by those of their sources.
func printCopies(a *cli.App, plan *carry.Copy, made map[string]string, kinds datakind.Report, dryRun bool) {
	n, verb := len(made), "copied"
	if dryRun {
		n, verb = len(plan.Todo), "would be copied"
	}
	for _, snap := range plan.Todo {
		switch id := made[snap.ID()]; {
		case id == "" && !dryRun:
		default:
			a.Reportf(copyMessage{ID: snap.ID(), NewID: id, Time: cli.Time(snap.When()), Hostname: snap.Info.Host},
				"%.8s  %s  %s  %s%s%.8s\n", snap.ID(), typed.FormatTime(snap.When()), snap.Info.Host, snaps.SourceText(snap), prose.Mark(id != "", "  copied as "), id)
		}
	}
	for _, k := range plan.Skipped {
		a.Warn("snapshot %.8s of device %s is not copied: %v", k.Snapshot.ID(), k.Snapshot.Device, k.Err)
	}
	read := plan.Fetched.Restored.Load()
	a.Record(copySummaryMessage{
		DryRun: dryRun, Copied: n, CopiedBefore: plan.Present, DeletedThere: plan.Deleted, Skipped: len(plan.Skipped), BytesRead: read, Kinds: kinds,
	})
	a.Say("%s %s, %d copied before; %s read", prose.Plural(n, "snapshot"), verb, plan.Present, prose.FormatSize(read))
	if plan.Deleted > 0 {
		a.Say("the destination has deleted %d of those copied before; name their IDs to copy them again", plan.Deleted)
	}
	if *kinds.Of(datakind.Objects).Count > 0 {
		a.Say("the copy covers %s", kinds.Handled())
	}
	tellOmissions(a, kinds)
}
