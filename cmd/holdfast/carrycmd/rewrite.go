package carrycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/deletion/requests"
)

// rewriteFlags are the flags of `rewrite`.
type rewriteFlags struct {
	carry.Selection
	patterns backupflags.Settings
	forget   deleting.ForgetFlags
	now      ordering.Flags
}

var (
	errNotAllRead   = errors.New("not everything could be read, so more snapshots may hold the excluded files")
	errContentStays = errors.New("content of the excluded files stays in the vault; the list above shows where")
)

func RewriteCommand(a *cli.App) *cobra.Command {
	var f rewriteFlags
	c := &cobra.Command{
		Use: "rewrite [SNAP...] --exclude PATTERN", Short: "take files out of past snapshots",
		Long: "Replaces the named snapshots, or all that match, by new ones of the same time without the excluded\n" +
			"files, and lists what else holds their content. Without --apply it only prints the list. With\n" +
			"--apply it saves and verifies the new snapshots, then requests the deletion of the old ones as\n" +
			"holdfast forget does. Once the request has passed, the same command carries it out. In a store\n" +
			"of your own, --now with the kit asks, deletes the old ones for good, and frees the space today.\n\n" +
			"Exit codes: 0 done; 3 some snapshots could not be read; 4 the new snapshots lack a safe margin, and\n" +
			"nothing is deleted; 8 the content stays under another path or in another snapshot; 14 the request is\n" +
			"waiting, or was vetoed or undone, or a hold keeps a snapshot.",
		Example: "  holdfast rewrite --exclude /srv/shop/.env\n  holdfast rewrite --host web-01 --exclude '*.pem' --apply\n  holdfast rewrite --exclude /srv/shop/film.iso --now --phrase-file kit.txt",
		RunE: func(c *cobra.Command, args []string) error {
			if f.Refs = args; len(f.forget.Reason) > ledger.MaxReason {
				return exit.Usagef("--reason is too long: at most %d bytes", ledger.MaxReason)
			}
			return rewrite(c.Context(), a, f)
		},
	}
	fl := c.Flags()
	fl.StringArrayVarP(&f.patterns.Exclude, "exclude", "e", nil, "take out this pattern: *.pem anywhere, /srv/keys from the root")
	fl.StringArrayVar(&f.patterns.Iexclude, "iexclude", nil, "like --exclude, but ignore case")
	fl.StringArrayVar(&f.patterns.ExcludeFiles, "exclude-file", nil, "read patterns from this file, one per line")
	fl.StringArrayVar(&f.patterns.Restic.IexcludeFiles, "iexclude-file", nil, "like --exclude-file, but ignore case")
	f.patterns.Order.Watch(fl)
	fl.BoolVar(&f.forget.Apply, "apply", false, "make the new snapshots and request the deletion of the old (default: only print the list)")
	fl.StringVar(&f.forget.Reason, "reason", "rewritten without some files", "reason shown to the guardians")
	fl.StringVar(&f.forget.Phrase, "phrase-file", "", "sign the request as the owner: file with the kit or the 24 words; - for standard input")
	f.now.Define(fl)
	snaps.FilterFlags(c, &f.Filter)
	a.LineFlags(c)
	return c
}

func rewrite(ctx context.Context, a *cli.App, f rewriteFlags) error {
	defer cli.CollectForBackup()()
	exclude, asTyped, err := backupflags.Excludes(a, f.patterns)
	if err != nil {
		return err
	}
	if !asTyped.Empty() {
		exclude = asTyped
	}
	if exclude.Empty() {
		return exit.Usagef("name what to take out with --exclude, --iexclude or --exclude-file")
	}
	var owner *atonce.Owner
	if f.now.Now {
		if owner, err = ordering.Begin(ctx, a, f.forget.Phrase, f.now.Yes); err != nil {
			return err
		}
	}
	changes := f.forget.Apply || f.now.Now
	s, _, err := openToCarry(ctx, a, changes)
	if err != nil {
		return err
	}
	defer s.Close()
	if f.now.Now {
		if err := owner.Check(ctx, s); err != nil {
			return err
		}
	}
	plan, err := carry.PlanRewrite(ctx, s, f.Selection, exclude)
	if err != nil {
		return err
	}
	snaps.TellUnmatchedFilter(ctx, s, f.Filter, a.Warn)
	for _, pattern := range exclude.Unmatched() {
		a.Warn("the pattern %s matched nothing", pattern)
	}
	if f.now.Now {
		err = rewriteNow(ctx, a, s, owner, plan, f.forget.Reason)
	} else {
		err = rewriteAndRequest(ctx, a, s, plan, f.forget)
	}
	if changes && a.HidesNetwork() {
		adviseExcluding(a, s, plan, f.patterns)
	}
	isUnread := len(plan.With(carry.Unknown)) > 0 || plan.Unlisted != nil
	if err == nil && isUnread {
		return exit.WithRemedy(errNotAllRead, exit.Unread, remedy.Stepf("run %v, then the same command again", remedy.Command{"check"}))
	}
	if err == nil && changes {
		err = notRewritten(plan)
	}
	return a.Written(err, remedy.Stepf("free disk space and run the same command again"))
}

// rewriteAndRequest prints the plan. With --apply it makes the new snapshots, and requests the deletion of the old ones.
func rewriteAndRequest(ctx context.Context, a *cli.App, s *vault.Session, plan *carry.Rewrite, f deleting.ForgetFlags) (err error) {
	if f.Apply {
		err = progress.Carrying(ctx, a, s, func(b backuprun.Backup) error { return plan.Run(ctx, b) })
	}
	printFindings(a, plan)
	if err != nil {
		return explainThin(err)
	}
	sumUpRewrite(a, plan, f.Apply)
	if !f.Apply {
		return nil
	}
	return forgetReplaced(ctx, a, s, replacedIDs(plan), f)
}

// notRewritten says why the content stays in the vault, if it does.
func notRewritten(plan *carry.Rewrite) error {
	if asked := plan.With(carry.Asked); len(asked) > 0 {
		id := asked[0].Request.Hex()[:8]
		return exit.WithRemedy(cli.Waiting{Err: fmt.Errorf("%w: snapshot %.8s keeps the content until request %s is carried out", deleting.ErrWaiting, asked[0].Snapshot.ID(), id)}, exit.Forbidden,
			remedy.Stepf("run %v once it has passed, then the same command again; or veto it, and add the snapshot's ID to the command", remedy.Command{"release", "run", id}))
	}
	if spared := plan.Spared(); len(spared) > 0 {
		hint := "to ask again, run the same command with the IDs of the snapshots marked holds"
		if errors.Is(spared[0].Spared, requests.ErrHeld) {
			hint = "nothing can delete it before then; run the same command again after that date"
		}
		return exit.WithHint(fmt.Errorf("%w: snapshot %.8s keeps the content: %w", deleting.ErrWaiting, spared[0].Snapshot.ID(), spared[0].Spared), exit.Forbidden, hint)
	}
	if plan.Stays() {
		return exit.WithHint(errContentStays, exit.Attention,
			"run the same command with a further --exclude for each path where it stays; rewrite the other snapshots marked holds by their IDs, or forget them")
	}
	return nil
}

func replacedIDs(plan *carry.Rewrite) (ids []string) {
	for _, found := range plan.With(carry.Replaced, carry.Drop) {
		ids = append(ids, found.Snapshot.ID())
	}
	return ids
}

// forgetReplaced requests the deletion of snapshots, and carries out what has passed.
func forgetReplaced(ctx context.Context, a *cli.App, s *vault.Session, ids []string, f deleting.ForgetFlags) error {
	if len(ids) == 0 {
		return nil
	}
	choice, err := s.Forget.Choose(ctx, forget.Forget{Refs: ids})
	if err != nil {
		return err
	}
	err = deleting.AskFor(ctx, a, s, choice.Unasked(), f)
	if err != nil && !errors.Is(err, requests.ErrNeedsOwner) { // automatic expiry takes the others without the words
		return err
	}
	return cmp.Or(err, deleting.RunNamed(ctx, a, s, choice))
}

func printFindings(a *cli.App, plan *carry.Rewrite) {
	for _, found := range plan.Findings {
		printFinding(a, found)
	}
}

func printFinding(a *cli.App, f *carry.Finding) {
	snap := f.Snapshot
	a.Report(rewriteMessageOf(f), func() {
		a.Printf("%-8s  %.8s  %s  %s%s%s%.8s\n", f.Action, snap.ID(), typed.FormatTime(snap.When()), snap.Info.Host, prose.Mark(snap.Info.Partial, "  partial"), prose.Mark(f.New != "", "  now "), f.New)
		for _, p := range f.Paths {
			a.Printf("  matches %s\n", cli.FileName([]byte(p)))
		}
		if more := f.Matches - len(f.Paths); more > 0 {
			a.Printf("  and %d more\n", more)
		}
		if f.Matches > 0 {
			a.Printf("  %s, %s\n", prose.Plural(int(f.Files), "file"), prose.FormatSize(f.Bytes))
		} else if f.Shares {
			a.Printf("  has data that is stored together with an excluded file\n")
		}
		for _, p := range f.Copies {
			a.Printf("  the same content, or a part of it, stays in %s\n", cli.FileName([]byte(p)))
		}
		if f.Request.Defined() {
			a.Printf("  request %.8s asks for its deletion\n", f.Request.Hex())
		}
		if f.Spared != nil {
			a.Printf("  %v\n", f.Spared)
		}
		if f.Err != nil {
			a.Printf("  %s\n", prose.OneLine(f.Err.Error()))
		}
	})
}

// warnOfRemains says where the excluded data may stay.
func warnOfRemains(a *cli.App, plan *carry.Rewrite) {
	if plan.Unlisted != nil {
		a.Warn("part of the index is out of reach: %v", plan.Unlisted)
	}
	if plan.Stays() {
		a.Warn("the content stays in the vault, or may: exclude the other paths too, and rewrite or forget the snapshots marked holds, asked or unknown")
	}
	for _, name := range plan.OtherWriters() {
		a.Warn("the next backup of device %s may keep the old data: run this command there instead, or pause its backups until they are deleted", name)
	}
}

// sumUpRewrite says what keeps the data, and for how long.
func sumUpRewrite(a *cli.App, plan *carry.Rewrite, applied bool) {
	going, stays := len(plan.With(carry.Replace, carry.Replaced, carry.Drop)), plan.Stays()
	m := rewriteSummaryMessage{DryRun: !applied, Snapshots: going, ContentStays: stays}
	warnOfRemains(a, plan)
	if going > 0 {
		retained, cooling, trash := plan.Waits()
		m.waits = waitsOf(retained, cooling, trash)
		a.Say("the old snapshots are erased %s; until they are deleted, latest means the old ones; exclude the files from future backups too",
			waitsText(a.Clock(), retained, cooling, trash))
	}
	a.Report(m, func() {
		switch {
		case going == 0 && stays:
			a.Say("nothing can be rewritten now")
		case going == 0:
			a.Say("nothing to rewrite; deleted snapshots were not searched: their content stays while they are in %v, or while it is stored together with another snapshot",
				remedy.Command{"trash", "list"})
		case !applied:
			deleting.SayWhatCopiesKeep(a)
			a.Say("%s would be replaced; nothing was changed; next: run the same command with --apply", prose.Plural(going, "snapshot"))
			a.SayNow()
		}
	})
}
