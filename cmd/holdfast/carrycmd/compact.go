package carrycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/cmd/holdfast/progress"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/ownstore"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/carry/compact"
	"holdfast/vault/local"
)

func CompactCommand(a *cli.App) *cobra.Command {
	var f deleting.ForgetFlags
	var now ordering.Flags
	var maxUnused string
	var dryRun bool
	c := &cobra.Command{
		Use: "compact", Short: "free the space that deleted snapshots still take", Args: cli.Exactly(0),
		Long: "Finds this machine's packs of data that deleted snapshots have left mostly unused. Without --apply it only\n" +
			"prints what repacking them would bring. With --apply it stores their remaining data again, replaces\n" +
			"the snapshots that use them by equal ones with new IDs, verifies these, and requests the deletion of\n" +
			"the old ones as holdfast forget does. It pauses for backups. The same command continues after an\n" +
			"interruption, and carries the request out once it has passed. In a store of your own, --now with\n" +
			"the kit asks, and frees the space today.\n\n" +
			"Exit codes: 0 done; 3 some snapshots could not be read; 4 the new snapshots lack a safe margin, and\n" +
			"nothing is deleted; 14 the request is waiting.",
		Example: "  holdfast compact\n  holdfast compact --max-unused 30% --limit-upload 2MB --apply",
		RunE: func(c *cobra.Command, _ []string) error {
			part, err := typed.ParsePercent(maxUnused)
			if err != nil || part < compact.LeastUnused {
				return exit.BadValuef("max-unused", "%q is not a percentage from %.0f%% to 100%%", maxUnused, 100*compact.LeastUnused)
			}
			if len(f.Reason) > ledger.MaxReason {
				return exit.Usagef("--reason is too long: at most %d bytes", ledger.MaxReason)
			}
			changes := f.Apply || now.Now
			if dryRun && changes {
				return exit.Usagef("--dry-run cannot be used with --apply or --now: leave those out to see the estimate")
			}
			if now.Now {
				return compactNow(c.Context(), a, part, f, now.Yes)
			}
			return runCompact(c.Context(), a, part, f)
		},
	}
	fl := c.Flags()
	fl.StringVar(&maxUnused, "max-unused", fmt.Sprintf("%d%%", atonce.DefaultMaxUnused), "rewrite a pack if more of it is unused; 100% only finishes earlier runs")
	fl.BoolVar(&f.Apply, "apply", false, "make the new snapshots and request the deletion of the old (default: only print the estimate)")
	fl.BoolVarP(&dryRun, "dry-run", "n", false, "only print the estimate, which is the default")
	fl.StringVar(&f.Reason, "reason", "replaced by compacted snapshots with the same files", "reason shown to the guardians")
	fl.StringVar(&f.Phrase, "phrase-file", "", "sign the request as the owner: file with the kit or the 24 words; - for standard input")
	now.Define(fl)
	a.LineFlags(c)
	return c
}

func runCompact(ctx context.Context, a *cli.App, maxUnused float64, f deleting.ForgetFlags) error {
	s, _, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	plan, err := compact.New(progress.WithSteps(ctx, a), s, maxUnused)
	work := err == nil && f.Apply && hasWork(plan)
	if err == nil && !work {
		err = finishCompaction(ctx, a, s, plan, nil, f)
	}
	if err == nil && !hasWork(plan) {
		err = explainNoWork(ctx, a, s, plan, f, maxUnused)
	}
	s.Close()
	if work {
		err = applyCompaction(ctx, a, s.Replica.Home, s.Replica.Profile.Name, plan, func(s *vault.Session, old []string) error {
			return finishCompaction(ctx, a, s, plan, old, f)
		})
	}
	return endCompaction(a, plan, err)
}

func hasWork(plan *compact.Plan) bool {
	return len(plan.With(compact.Repack, carry.Replaced, carry.Drop)) > 0
}

// explainNoWork says why nothing is repacked. It fails if that was asked for, and only the operators can help.
func explainNoWork(ctx context.Context, a *cli.App, s *vault.Session, plan *compact.Plan, f deleting.ForgetFlags, maxUnused float64) error {
	if plan.Later.Segments > 0 {
		return explainNoRoom(ctx, a, s, plan.Later, f.Apply)
	}
	a.Say("nothing to repack on this machine")
	ordering.Request(a, f.Phrase).AdviseAfterCompact(ctx, s, maxUnused)
	return nil
}

func endCompaction(a *cli.App, plan *compact.Plan, err error) error {
	if err == nil && len(plan.With(carry.Unknown)) > 0 {
		return exit.WithRemedy(fmt.Errorf("%s could not be read or replaced", prose.Plural(len(plan.With(carry.Unknown)), "snapshot")), exit.Unread,
			remedy.Stepf("their data stays; run %v, then the same command again", remedy.Command{"check"}))
	}
	return a.Written(err, remedy.Stepf("free disk space and run the same command again"))
}

// applyCompaction makes the new snapshots, and passes the IDs of the old ones on.
func applyCompaction(ctx context.Context, a *cli.App, h local.Home, name string, plan *compact.Plan, finish func(s *vault.Session, old []string) error) error {
	o := a.Options()
	o.Waits = func() { a.Say("another holdfast process is writing to this vault; compact continues after it") }
	defer ownstore.Store{Home: h.Dir}.BorrowHeadroom(ctx)()
	var old []string
	err := h.Yielding(ctx, name, o, func(ctx context.Context, o local.Options) error {
		s, err := vault.Open(ctx, h, name, o)
		if err != nil {
			return err
		}
		defer s.Close()
		if _, err := s.Begin(ctx); err != nil {
			return err
		}
		return progress.Carrying(ctx, a, s, func(b backuprun.Backup) (err error) {
			old, err = plan.Run(ctx, s, b)
			return err
		})
	})
	if err != nil {
		return explainThin(err)
	}
	s, _, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	return finish(s, old)
}

// explainThin adds the next step if new snapshots lack a safe margin.
func explainThin(err error) error {
	if errors.Is(err, carry.ErrThin) {
		return exit.WithRemedy(err, exit.Below, remedy.Stepf("nothing was deleted; run the same command again when the vault passes %v", remedy.Command{"status", "--exit-code"}))
	}
	return err
}

// finishCompaction prints the plan. With --apply it releases what earlier runs have left, and the old snapshots.
func finishCompaction(ctx context.Context, a *cli.App, s *vault.Session, plan *compact.Plan, old []string, f deleting.ForgetFlags) (err error) {
	printCompaction(a, s, plan, f.Apply)
	if f.Apply {
		if err := deleting.RunLeftover(ctx, a, s); err != nil {
			return err
		}
		err = forgetReplaced(ctx, a, s, old, f)
	}
	pending, failed := plan.Pending(ctx, s)
	if failed == nil && pending != (compact.Pending{}) {
		printPendingSpace(a, pending)
	}
	return cmp.Or(err, failed)
}

func printPendingSpace(a *cli.App, p compact.Pending) {
	a.Report(compactPendingMessage{Bytes: p.Bytes, TrashUntil: cli.TimeIfSet(p.Until)}, func() {
		if p.Until.IsZero() {
			a.Printf("later   %s of deleted snapshots are not freed yet; --apply frees them, or else the next deletion\n", prose.FormatSize(p.Bytes))
		} else {
			a.Printf("later   snapshots in the trash keep old data until %s; run %v again after that\n",
				typed.FormatTime(p.Until), remedy.Command{"compact", "--apply"})
		}
	})
}

func printCompaction(a *cli.App, s *vault.Session, plan *compact.Plan, applied bool) {
	for _, st := range plan.Steps {
		printCompactStep(a, st)
	}
	for _, o := range plan.Others {
		printOtherGain(a, o)
	}
	going := hasWork(plan)
	retained, cooling, trash := plan.Waits(s)
	a.ReportFunc(func() cli.Message {
		m := compactSummaryMessage{DryRun: !applied, gain: gainOf(plan.Gain), BytesFreedLater: plan.Later.Freed}
		if going {
			m.waits = waitsOf(retained, cooling, trash)
		}
		return m
	}, func() {
		if !going {
			return
		}
		if plan.Segments > 0 {
			size := prose.FormatSize(plan.Size)
			a.Printf("repack  %s; new IDs and a new retention period for %s\n", a.Terms(prose.Plural(plan.Segments, "segment")+" of "+size+" in all", size), prose.Plural(plan.Snapshots, "snapshot"))
			a.Printf("move    at least %s read, about %s sent with redundancy\n", prose.FormatSize(plan.Read), prose.FormatSize(plan.Send))
		}
		a.Printf("free    about %s on the %s%s\n", prose.FormatSize(max(0, plan.Freed())), a.Terms("nodes", "disks"), prose.Mark(len(plan.With(carry.Asked)) > 0, ", if the snapshots marked asked are deleted too"))
		a.Printf("when    %s\n", waitsText(a.Clock(), retained, cooling, trash))
		if plan.Later.Segments > 0 {
			a.Printf("part    the nodes have space for only a part now; when its space is free, run %v again for about %s more\n",
				remedy.Command{"compact"}, prose.FormatSize(plan.Later.Freed))
		}
		if !applied {
			a.Say("nothing was changed; next: run the same command with --apply%s", prose.Mark(len(s.Replica.Charter().Guardians) == 0, " --phrase-file FILE"))
			a.SayNow()
		}
	})
}

func printOtherGain(a *cli.App, o compact.Other) {
	a.Report(compactDeviceMessage{Device: o.Device, Revoked: o.Revoked, gain: gainOf(o.Gain)}, func() {
		next := remedy.Stepf("run %v there, which needs the right to read", remedy.Command{"compact"})
		if o.Revoked {
			next = remedy.Stepf("it is revoked, so only %v frees them", remedy.Command{"forget"})
		}
		a.Printf("device %s has about %s to free%s: %v\n", prose.OneLine(o.Device), prose.FormatSize(o.Freed()), a.Terms(" in "+prose.Plural(o.Segments, "segment"), ""), next)
	})
}

func printCompactStep(a *cli.App, st *compact.Step) {
	snap, more := st.Snapshot, ""
	m := compactMessage{Action: st.Action, ID: snap.ID(), Time: cli.Time(snap.When()), Device: snap.Device}
	if st.New != nil {
		m.NewID, more = st.New.ID(), "  now "+st.New.ID()[:8]
	}
	if st.Request.Defined() {
		m.Request, more = st.Request.Hex(), more+"  request "+st.Request.Hex()[:8]
	}
	if st.Why != nil {
		m.Reason, more = prose.OneLine(st.Why.Error()), more+"  "+prose.OneLine(st.Why.Error())
	}
	a.Reportf(m,
		"%-8s  %.8s  %s  %s%s%s\n", st.Action, snap.ID(), typed.FormatTime(snap.When()), prose.OneLine(snap.Info.Host), prose.Mark(snap.Info.Partial, "  partial"), more)
}
