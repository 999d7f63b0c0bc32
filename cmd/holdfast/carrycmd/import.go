package carrycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/carry/restic"
	"holdfast/vault/check"
	"holdfast/vault/object"
)

func ImportCommand(a *cli.App) *cobra.Command {
	c := cli.Group(&cobra.Command{
		Use: "import", Short: "move another program's snapshots into the vault",
		Example: "  holdfast import restic /srv/restic-repo",
	})
	c.AddCommand(importResticCommand(a))
	return c
}

func importResticCommand(a *cli.App) *cobra.Command {
	var login ResticLogin
	var dry bool
	c := &cobra.Command{
		Use: "restic REPOSITORY [SNAP...]", Short: "import the snapshots of a restic repository", Args: cli.ArgCheck(cobra.MinimumNArgs(1)),
		Long: "Imports all snapshots of a restic repository in a local folder, or those named by restic's IDs,\n" +
			"oldest first and with their times, hosts and tags. The repository is only read; do not prune it\n" +
			"meanwhile. The same command continues after an interruption, or adds what is new.\n" +
			"Run holdfast check --read-data before you delete the repository.\n\n" +
			"The password comes from the flags, else from RESTIC_PASSWORD_COMMAND, RESTIC_PASSWORD_FILE or\n" +
			"RESTIC_PASSWORD, else from a prompt.\n\n" +
			"Exit codes: 0 done; 3 some snapshots could not be imported, or not with all attributes;\n" +
			"4 imported, but with less than a safe margin; 12 wrong password; 20 too few members answer.",
		Example: "  holdfast import restic /srv/restic-repo --password-file /etc/restic/password\n  holdfast import restic /srv/restic-repo 40dc1520 --dry-run",
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			repo, err := restic.Open(ctx, strings.TrimPrefix(args[0], "local:"), cmp.Or(login.hint, os.Getenv("RESTIC_KEY_HINT")),
				func() (string, error) { return ResticPassword(ctx, a, login) })
			if err != nil {
				return explainRestic(err)
			}
			defer repo.Close()
			all, err := repo.Snapshots(ctx, args[1:]...)
			if err != nil {
				return explainRestic(err)
			}
			if len(all) == 0 {
				return exit.WithHint(fmt.Errorf("%s has no snapshots", args[0]), exit.Failed, "if it is a copy, check that the folder snapshots was copied too")
			}
			return importRestic(ctx, a, &restic.Import{From: repo, DryRun: dry, Named: len(args) > 1}, all)
		},
	}
	login.add(c)
	a.LineFlags(c)
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "list what would be imported, without reading or storing files")
	return c
}

func explainRestic(err error) error {
	switch {
	case errors.Is(err, restic.ErrNoRepository):
		return exit.WithHint(err, exit.Usage, "name the local folder that holds config, keys and data; mount or download a remote repository first")
	case errors.Is(err, restic.ErrNoSnapshot):
		return exit.WithHint(err, exit.Usage, "run the command with --dry-run and without IDs to list them")
	case errors.Is(err, restic.ErrPassword):
		return exit.WithHint(err, exit.WrongPhrase, "give the password of the restic repository; --key-hint chooses among many keys")
	case errors.Is(err, restic.ErrDamaged):
		return exit.WithHint(err, exit.Integrity, "take the damaged file from another copy of the repository")
	}
	return err
}

func importRestic(ctx context.Context, a *cli.App, m *restic.Import, all []restic.Snapshot) error {
	defer cli.CollectForBackup()()
	s, err := a.OpenToAdd(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	begin := s.Begin
	if m.DryRun {
		begin = s.Replica.Sync
	}
	st, err := begin(ctx)
	if err != nil {
		return err
	}
	a.WarnStanding(st)
	if m.DryRun {
		a.WarnIfCannotAdd(s)
	}
	count, tally := &object.Counters{}, ImportTally{States: map[restic.State]int{}}
	m.To, m.Backup = s, backuprun.Backup{Program: "holdfast " + cli.Version(), Count: count}
	bars := progress.Start(ctx, a, []progress.Stage{{Name: "read", Done: m.Read.Load, Total: func() int64 { return 0 }}, {Name: "place", Done: count.Placed.Load, Total: count.Coded.Load}}, nil)
	bars.Over(s)
	err = m.Run(ctx, all, func(o restic.Outcome) {
		tally.add(o)
		bars.Above(func() { printImported(a, o) })
	})
	bars.Close()
	if err != nil {
		return tally.CutShort(ctx, err)
	}
	tally.thin = tally.thin || m.Thin
	if !m.Named {
		tally.grown = m.From.CheckNoneAdded(all)
	}
	printImportTally(a, tally, m)
	announce.TellNews(ctx, a, s)
	return tally.end()
}

// ImportTally collects what decides on the exit code.
type ImportTally struct {
	States        map[restic.State]int
	thin, dropped bool
	grown         error
}

func (t *ImportTally) add(o restic.Outcome) {
	t.States[o.State]++
	t.thin = t.thin || o.Thin
	t.dropped = t.dropped || o.Dropped != restic.Dropped{}
}

// CutShort explains an error that has ended the run. A backup's hints would say that nothing was kept.
func (t *ImportTally) CutShort(ctx context.Context, err error) error {
	hint := remedy.Stepf("%s imported so far; the same command continues", prose.Plural(t.States[restic.Imported], "snapshot"))
	if ctx.Err() != nil {
		return exit.WithRemedy(context.Cause(ctx), exit.Interrupted, hint)
	}
	if errors.Is(err, check.ErrLostMeanwhile) {
		return exit.WithHint(err, exit.Unread, "keep the repository; the same command imports again what is out of reach")
	}
	if errors.Is(err, carry.ErrLeaving) {
		return exit.WithHint(err, exit.Unread, "keep the repository; the same command imports again what is to be deleted")
	}
	e := exit.Explain(err)
	if !exit.PlanOf(err).Has(exit.FixCause) || errors.As(err, new(exit.Checkpointed)) {
		hint = remedy.Stepf("%v; %v", e.Hint, hint)
	}
	return exit.WithRemedy(err, e.Exit, hint)
}

func (t *ImportTally) end() error {
	switch failed := t.States[restic.Failed]; {
	case failed > 0:
		code := exit.Unread
		if len(t.States) == 1 {
			code = exit.Failed
		}
		return exit.WithHint(fmt.Errorf("%s could not be imported; see above", prose.Plural(failed, "snapshot")), code,
			"keep the repository; if it is damaged, restic check and restic repair snapshots save what is left, then run the same command again")
	case t.grown != nil:
		return exit.WithHint(t.grown, exit.Unread, "keep the repository; stop restic's jobs and run the same command again")
	case t.thin:
		until := remedy.Stepf("keep the repository until the vault passes %v", remedy.Command{"status", "--exit-code"})
		return exit.WithRemedy(snaps.ErrBelow, exit.Below, remedy.Stepf("%v%s", until, prose.Mark(t.dropped, ", and for good if you need what was left out; see above")))
	case t.dropped:
		return exit.WithHint(errors.New("all data was imported, but not every entry or attribute; see above"), exit.Unread, "keep the repository if you need them")
	}
	return nil
}

func printImported(a *cli.App, o restic.Outcome) {
	s := o.Snapshot
	a.ReportFunc(func() cli.Message {
		m := importMessage{State: o.State, ResticID: s.ID.String(), SnapshotID: o.ID, Time: cli.Time(s.Time), Hostname: s.Hostname, Paths: s.Paths, Tags: s.Tags}
		if o.State == restic.Failed {
			m.Error = &importFailure{prose.OneLine(s.Err.Error())}
		}
		return m
	}, func() {
		if o.State == restic.Failed {
			a.Warn("restic's snapshot %s is not imported: %v", s.ID.Short(), s.Err)
		} else {
			state := "would be imported"
			if o.ID != "" {
				state = fmt.Sprintf("%s as %.8s", o.State, o.ID)
			}
			a.Printf("%s  %s  %-12s  %s  %s\n", s.ID.Short(), typed.FormatTime(s.Time), s.Hostname, prose.Cut(strings.Join(s.Paths, " "), 160), state)
		}
	})
	if n := o.Dropped.Irregular; n > 0 {
		a.Warn("restic's snapshot %s: left out %s of unknown kind and without content", s.ID.Short(), prose.Plural(int(n), "item"))
	}
	if n := o.Dropped.Xattrs; n > 0 {
		a.Warn("restic's snapshot %s: imported %s without extended attributes that are invalid or exceed 1 MiB, such as large resource forks", s.ID.Short(), prose.Plural(int(n), "item"))
	}
	if n := o.Dropped.Windows; n > 0 {
		a.Warn("restic's snapshot %s: imported %s without Windows attributes and access lists", s.ID.Short(), prose.Plural(int(n), "item"))
	}
}

func printImportTally(a *cli.App, t ImportTally, m *restic.Import) {
	n := t.States
	a.Report(importSummaryMessage{
		DryRun: m.DryRun, Imported: n[restic.Imported], Present: n[restic.Present], Pending: n[restic.Pending], Failed: n[restic.Failed],
		BytesRead: m.Read.Load(), BytesPlaced: m.Backup.Count.Placed.Load(),
	}, func() {
		if m.DryRun {
			a.Printf("would import %s; %d present already, %d unreadable\n", prose.Plural(n[restic.Pending], "snapshot"), n[restic.Present], n[restic.Failed])
		} else {
			a.Printf("imported %s, %s read; %d present already, %d failed\n", prose.Plural(n[restic.Imported], "snapshot"), prose.FormatSize(m.Read.Load()), n[restic.Present], n[restic.Failed])
			if t.end() == nil {
				a.Say("before you delete the repository: %v", remedy.Command{"check", "--vault", m.To.Replica.Profile.Name, "--read-data"})
			}
		}
	})
}
