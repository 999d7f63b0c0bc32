package offsitecmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/app/move"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/branch"
	"holdfast/offsite/destination"
	"holdfast/recovery/offline"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
)

// This file shows what a copy has and the vault lacks. branch_answer.go keeps or rejects it.

// branchFlag is the value of offsite run --other-branch.
type branchFlag string

const (
	showBranch    branchFlag = "show"
	keepBranch    branchFlag = "keep"
	keepSnapshots branchFlag = "keep-snapshots" // and give up the branch's writes to buckets
	rejectBranch  branchFlag = "reject"
)

func (f *branchFlag) add(c *cobra.Command) {
	c.Long += "\n\nAfter this machine was set back, a copy has backups that the vault lacks. With\n" +
		"the kit, --other-branch shows them, and carries them back or rejects them."
	c.Example += "\n  holdfast offsite run /media/usb-monday --other-branch show --phrase-file kit.txt"
	c.Flags().StringVar((*string)(f), "other-branch", "", "the `answer` to backups that only the copy has: show, keep, reject, or keep-snapshots to keep all but writes to buckets")
}

// check takes the place of freeFlags.check, whose kit and --yes it shares.
func (f branchFlag) check(shared freeFlags, args []string) error {
	switch {
	case f == "":
		return shared.check(args)
	case !slices.Contains([]branchFlag{showBranch, keepBranch, keepSnapshots, rejectBranch}, f):
		return exit.Usagef("--other-branch %.40q: give show, keep, keep-snapshots or reject", string(f))
	case shared.now:
		return exit.Usagef("--other-branch cannot be used with --free-now")
	case len(args) == 0:
		return exit.WithRemedy(errors.New("--other-branch needs the address or the ID of one copy"), exit.Usage, remedy.Stepf("to see the copies: %v", remedy.Command{"offsite", "list"}))
	case shared.phrase == "":
		return exit.Usagef("--other-branch needs the recovery kit: add --phrase-file KIT")
	}
	return nil
}

// errFork ends the run of a copy that has another branch. No backup fails for that.
func (r *running) errFork(record destination.Record) error {
	found := fmt.Errorf("%s %s", record.Place(), health.ForkText(record.Fork, r.Clock()))
	return exit.WithRemedy(found, exit.Attention, health.NextForFork(record)...)
}

// answering is one run of offsite run --other-branch.
type answering struct {
	*running
	record   destination.Record
	kit      local.Kit
	session  *vault.Session
	branches move.Branches
	lacking  []lackedBranch
	unread   []ident.CID // entries of the alarm that the copy no longer shows
}

// lackedBranch is a branch with only those own entries that the vault lacks, and that have no answer yet.
type lackedBranch struct {
	branch.Branch
	index   int
	entries map[ident.CID]bool
}

// answerBranch answers for the first of some copies that is there, and then brings the answer to all.
func (r *running) answerBranch(ctx context.Context, records []destination.Record) (err error) {
	a := &answering{running: r}
	if a.kit, err = r.ReadKit(r.free.phrase); err != nil {
		return err
	}
	for _, record := range records {
		if a.record, err = offsite.Locate(r.config, record); err == nil {
			break
		}
	}
	if err != nil {
		return explain(ofCopy(records[0], err), records[0].Address)
	}
	if err := a.withCopy(ctx); err != nil || r.branch == showBranch {
		return err
	}
	r.asked = false
	r.Stored.Followed(r.config.Profile.Vault)
	all, failed := r.config.Book().List()
	return r.each(ctx, all, failed)
}

func (a *answering) withCopy(ctx context.Context) error {
	id := a.config.Profile.Vault
	from := fromcopy.Flags{Address: a.record.Address.String()}
	if !a.record.Address.IsFolder() {
		from.CopyTo = filepath.Join(a.config.Home.CacheDir(id), "other-branch")
	}
	a.unread = offsite.Unanswered(a.config, a.record.ID)
	c, ctx, err := fromcopy.Open(ctx, a.App, from, offline.Config{Vault: id, Entropy: a.kit.Entropy})
	if err != nil {
		return err
	}
	if a.branches, err = move.ReadBranches(ctx, c.Copy, a.config.Profile.Charter); err == nil {
		err = c.Explain(a.withVault(ctx))
	}
	if err != nil || a.branch == showBranch { // the next command continues the download
		c.Close()
		return err
	}
	return c.Discard()
}

// withVault syncs after the copy was read, so a backup of this moment is not taken for another branch.
func (a *answering) withVault(ctx context.Context) (err error) {
	if a.session, err = a.OpenToAdd(ctx); err != nil {
		return err
	}
	defer a.session.Close()
	standing, err := a.session.Begin(ctx)
	if err == nil {
		err = standing.Enough()
	}
	if err == nil {
		err = a.findLacking()
	}
	if err != nil {
		return err
	}
	if len(a.lacking)+len(a.unread) == 0 {
		a.Say("this copy has no other branch that needs an answer")
		return nil
	}
	if err := a.show(ctx); err != nil {
		return err
	}
	if a.branch == showBranch {
		a.printAnswers()
		return nil
	}
	return a.answer(ctx)
}

func (a *answering) findLacking() error {
	known, err := a.config.Book().Answered()
	if err != nil {
		return err
	}
	for _, lane := range a.session.Replica.History.Lanes {
		for _, l := range lane {
			known[l.CID] = true
		}
	}
	for i, b := range a.branches.Fork.All {
		lacked := lackedBranch{Branch: b, index: i, entries: map[ident.CID]bool{}}
		lacked.Own = slices.DeleteFunc(slices.Clone(b.Own), func(e *branch.Entry) bool { return known[e.CID()] })
		for _, e := range lacked.Own {
			lacked.entries[e.CID()], known[e.CID()] = true, true
		}
		if len(lacked.Own) > 0 {
			a.lacking = append(a.lacking, lacked)
		}
	}
	a.unread = slices.DeleteFunc(a.unread, func(id ident.CID) bool { return known[id] })
	return nil
}

// show goes on past a branch that cannot be read, so that the owner can still reject it.
func (a *answering) show(ctx context.Context) error {
	for _, b := range a.lacking {
		fromcopy.PrintBranch(a.App, b.Branch, false)
		err := a.branches.With(ctx, b.index, a.session, func(s *vault.Session) error {
			all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
			for _, snap := range all {
				if b.entries[snap.Link.CID] {
					snaps.PrintSnapshot(a.App, snap)
				}
			}
			return err
		})
		if err != nil {
			a.Warn("its snapshots cannot be listed: %v", err)
		}
		if n := fromcopy.DescribeBranch(b.Branch).OwnerChanges; n > 0 {
			a.Warn("this branch has %s of devices or rules, which took the kit and cannot be carried; make yours again, above all a revocation; if you made none, the kit is stolen: %v",
				prose.Plural(n, "change"), remedy.Command{"vault", "move"})
		}
	}
	if len(a.unread) > 0 {
		a.Warn("%s of the other branch can no longer be read in this copy", prose.Plural(len(a.unread), "commit"))
	}
	return context.Cause(ctx)
}
