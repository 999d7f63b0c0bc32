package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/object"
	"holdfast/vault/restic"
)

func importCommand(a *app) *cobra.Command {
	c := group(&cobra.Command{
		Use: "import", Short: "move another program's snapshots into the vault", GroupID: groupMerchant,
		Example: "  holdfast import restic /srv/restic-repo",
	})
	c.AddCommand(importResticCommand(a))
	return c
}

func importResticCommand(a *app) *cobra.Command {
	var login resticLogin
	var dry bool
	c := &cobra.Command{
		Use: "restic REPOSITORY [SNAP...]", Short: "import the snapshots of a restic repository", Args: argCheck(cobra.MinimumNArgs(1)),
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
				func() (string, error) { return a.resticPassword(ctx, login) })
			if err != nil {
				return explainRestic(err)
			}
			defer repo.Close()
			all, err := repo.Snapshots(ctx, args[1:]...)
			if err != nil {
				return explainRestic(err)
			}
			if len(all) == 0 {
				return withHint(fmt.Errorf("%s has no snapshots", args[0]), exitFailed, "if it is a copy, check that the folder snapshots was copied too")
			}
			return a.importRestic(ctx, &restic.Import{From: repo, DryRun: dry, Named: len(args) > 1}, all)
		},
	}
	login.add(c)
	a.lineFlags(c)
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "list what would be imported, without reading or storing files")
	return c
}

func explainRestic(err error) error {
	switch {
	case errors.Is(err, restic.ErrNoRepository):
		return withHint(err, exitUsage, "name the local folder that holds config, keys and data; mount or download a remote repository first")
	case errors.Is(err, restic.ErrNoSnapshot):
		return withHint(err, exitUsage, "run the command with --dry-run and without IDs to list them")
	case errors.Is(err, restic.ErrPassword):
		return withHint(err, exitWrongPhrase, "give the password of the restic repository; --key-hint chooses among many keys")
	case errors.Is(err, restic.ErrDamaged):
		return withHint(err, exitIntegrity, "take the damaged file from another copy of the repository")
	}
	return err
}

func (a *app) importRestic(ctx context.Context, m *restic.Import, all []restic.Snapshot) error {
	defer collectSooner()()
	s, err := a.openToAdd(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	begin := s.Begin
	if m.DryRun {
		begin = s.Sync
	}
	st, err := begin(ctx)
	if err != nil {
		return err
	}
	a.warnStanding(st)
	count, tally := &object.Counters{}, importTally{states: map[restic.State]int{}}
	m.To, m.Backup = s, vault.Backup{Program: "holdfast " + version(), Count: count}
	bars := a.watch(ctx, []stage{{"read", m.Read.Load, func() int64 { return 0 }}, {"place", count.Placed.Load, count.Coded.Load}}, nil)
	bars.over(s)
	err = m.Run(ctx, all, func(o restic.Outcome) {
		tally.add(o)
		bars.above(func() { a.printImported(o) })
	})
	bars.close()
	if err != nil {
		return tally.cutShort(ctx, err)
	}
	tally.thin = tally.thin || m.Thin
	if !m.Named {
		tally.grown = m.From.CheckNoneAdded(all)
	}
	a.printImportTally(tally, m)
	a.tellNews(ctx, s)
	return tally.end()
}

// importTally collects what decides on the exit code.
type importTally struct {
	states        map[restic.State]int
	thin, dropped bool
	grown         error
}

func (t *importTally) add(o restic.Outcome) {
	t.states[o.State]++
	t.thin = t.thin || o.Thin
	t.dropped = t.dropped || o.Dropped != restic.Dropped{}
}

// cutShort explains an error that has ended the run. A backup's hints would say that nothing was kept.
func (t *importTally) cutShort(ctx context.Context, err error) error {
	hint := fmt.Sprintf("%s imported so far; the same command continues", plural(t.states[restic.Imported], "snapshot"))
	if ctx.Err() != nil {
		return withHint(context.Cause(ctx), exitInterrupted, hint)
	}
	if errors.Is(err, vault.ErrLostMeanwhile) {
		return withHint(err, exitUnread, "keep the repository; the same command imports again what is out of reach")
	}
	if errors.Is(err, carry.ErrLeaving) {
		return withHint(err, exitUnread, "keep the repository; the same command imports again what is to be deleted")
	}
	e := explain(err)
	if e.hint != hintNothing {
		hint = e.hint + "; " + hint
	}
	return withHint(err, e.exit, hint)
}

func (t *importTally) end() error {
	switch failed := t.states[restic.Failed]; {
	case failed > 0:
		code := exitUnread
		if len(t.states) == 1 {
			code = exitFailed
		}
		return withHint(fmt.Errorf("%s could not be imported; see above", plural(failed, "snapshot")), code,
			"keep the repository; if it is damaged, restic check and restic repair snapshots save what is left, then run the same command again")
	case t.grown != nil:
		return withHint(t.grown, exitUnread, "keep the repository; stop restic's jobs and run the same command again")
	case t.thin:
		return withHint(errBelow, exitBelow, "keep the repository until holdfast status calls the vault safe"+mark(t.dropped, ", and for good if you need what was left out; see above"))
	case t.dropped:
		return withHint(errors.New("all data was imported, but not every entry or attribute; see above"), exitUnread, "keep the repository if you need them")
	}
	return nil
}

func (a *app) printImported(o restic.Outcome) {
	s := o.Snapshot
	switch {
	case a.json:
		fields := map[string]any{"message_type": "snapshot", "state": o.State, "restic_id": s.ID.String(), "time": s.Time, "hostname": s.Hostname, "paths": s.Paths, "tags": s.Tags}
		if o.ID != "" {
			fields["snapshot_id"] = o.ID
		}
		if o.State == restic.Failed {
			fields["error"] = map[string]any{"message": oneLine(s.Err.Error())}
		}
		a.emit(fields)
	case o.State == restic.Failed:
		a.warn("restic's snapshot %s is not imported: %v", s.ID.Short(), s.Err)
	default:
		state := "would be imported"
		if o.ID != "" {
			state = fmt.Sprintf("%s as %.8s", o.State, o.ID)
		}
		a.printf("%s  %s  %-12s  %s  %s\n", s.ID.Short(), s.Time.Local().Format(time.DateTime), s.Hostname, cut(strings.Join(s.Paths, " "), 160), state)
	}
	if n := o.Dropped.Irregular; n > 0 {
		a.warn("restic's snapshot %s: left out %s of unknown kind and without content", s.ID.Short(), plural(int(n), "item"))
	}
	if n := o.Dropped.Xattrs; n > 0 {
		a.warn("restic's snapshot %s: imported %s without extended attributes that are invalid or exceed 1 MiB, such as large resource forks", s.ID.Short(), plural(int(n), "item"))
	}
	if n := o.Dropped.Windows; n > 0 {
		a.warn("restic's snapshot %s: imported %s without Windows attributes and access lists", s.ID.Short(), plural(int(n), "item"))
	}
}

func (a *app) printImportTally(t importTally, m *restic.Import) {
	n := t.states
	switch {
	case a.json:
		a.emit(map[string]any{
			"message_type": "summary", "dry_run": m.DryRun, "imported": n[restic.Imported], "present": n[restic.Present],
			"pending": n[restic.Pending], "failed": n[restic.Failed], "bytes_read": m.Read.Load(), "bytes_placed": m.Backup.Count.Placed.Load(),
		})
	case m.DryRun:
		a.printf("would import %s; %d present already, %d unreadable\n", plural(n[restic.Pending], "snapshot"), n[restic.Present], n[restic.Failed])
	default:
		a.printf("imported %s, %s read; %d present already, %d failed\n", plural(n[restic.Imported], "snapshot"), formatSize(m.Read.Load()), n[restic.Present], n[restic.Failed])
		if t.end() == nil {
			a.say("before you delete the repository: holdfast check --vault %s --read-data", m.To.Profile.Name)
		}
	}
}
