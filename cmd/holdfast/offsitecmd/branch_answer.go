package offsitecmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/progress"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/replica/history"
)

// The steps for another branch.
const (
	restoreFromBranch remedy.Kind = "restore_from_branch"
	keepTheBranch     remedy.Kind = "keep_branch"
	moveToBranch      remedy.Kind = "move_to_branch"
	rejectTheBranch   remedy.Kind = "reject_branch"
)

func (a *answering) commandFor(answer branchFlag) remedy.Command {
	return remedy.Command{"offsite", "run", a.record.ID[:shortID], "--other-branch", string(answer), "--phrase-file", "KIT"}
}

// branchWithBuckets returns the ID of one that has written to buckets; empty for none.
func (a *answering) branchWithBuckets() string {
	for _, b := range a.lacking {
		if m := fromcopy.DescribeBranch(b.Branch); m.BucketCommits > 0 {
			return m.ID[:shortID]
		}
	}
	return ""
}

// waysToKeep has a choice for buckets, since two histories of them cannot be joined.
func (a *answering) waysToKeep() remedy.Plan {
	address, id := a.record.Address.String(), a.branchWithBuckets()
	if id == "" {
		return remedy.Plan{{Kind: keepTheBranch, Text: "if they are yours, carry them back into the vault", Command: a.commandFor(keepBranch)}}
	}
	return remedy.Plan{
		{
			Kind: restoreFromBranch, Text: "to get a bucket of that branch as files",
			Command: remedy.Command{"recover", "--offsite", address, "--branch", id, "--bucket", "NAME", "--target", "DIR", "--phrase-file", "KIT"},
		},
		{
			Kind: moveToBranch, Text: "to go on with that branch's buckets and all snapshots, in a new vault",
			Command: remedy.Command{"vault", "move", "--again", "--from-offsite", address, "--branch", id, "--other-branch", "keep", "--phrase-file", "KIT"},
		},
		{Kind: keepTheBranch, Text: "to go on with the present buckets and all snapshots", Command: a.commandFor(keepSnapshots), Destroys: true},
	}
}

func (a *answering) printAnswers() {
	if !a.ShowsStatus() {
		return
	}
	a.Tell(a.Sprintf("The vault lacks these. An intruder's backups look like your own, so check their times, or restore one: %v",
		remedy.Command{"recover", "--offsite", "COPY", "--snapshot", "ID", "--target", "DIR", "--phrase-file", "KIT"}))
	reject := remedy.Remedy{Kind: rejectTheBranch, Text: "to give them up", Command: a.commandFor(rejectBranch), Destroys: true}
	for _, step := range append(a.waysToKeep(), reject) {
		a.Tell(step.Text + ":")
		if a.Vault != "" && step.Kind != restoreFromBranch {
			step.Command = step.Command.With("--vault", a.config.Profile.Name)
		}
		cli.Writef(a.Err, "  %v\n", step.Command) // in one line, to be copied
	}
}

// answer can be repeated after any interruption: the alarm ends last.
//
// SPEC: An answer renews the charter, which makes the other branch void for every reader.
func (a *answering) answer(ctx context.Context) error {
	if a.branch == keepBranch && a.branchWithBuckets() != "" {
		return exit.WithRemedy(errors.New("nothing was changed: the other branch has written to buckets, which cannot be joined with the present ones"),
			exit.Attention, a.waysToKeep()...)
	}
	if err := a.confirm(ctx); err != nil {
		return err
	}
	if a.branch != rejectBranch {
		if err := a.keep(ctx); err != nil {
			return err
		}
	}
	before := a.session.Replica.Charter().CID()
	err := a.reportOn(ctx, a.App, a.session, a.free.yes, func() (charters.Changed, error) {
		return a.session.Charters.Change(ctx, a.kit.Entropy, charters.Change{Renew: true})
	})
	if err != nil || a.session.Replica.Charter().CID() == before {
		return err
	}
	answered := a.unread
	for _, b := range a.lacking {
		answered = slices.AppendSeq(answered, maps.Keys(b.entries))
	}
	if err := a.config.Book().Answer(answered); err != nil {
		return fmt.Errorf("note the answer: %w", err)
	}
	a.Say("the other branch is closed; the copy keeps its data for 60 more days")
	if a.branch == rejectBranch {
		a.Say("if it was an intruder's, he has this machine's keys; clean the machine, and then: %v", remedy.Command{"vault", "move"})
	}
	return nil
}

// confirm asks before anything is given up.
func (a *answering) confirm(ctx context.Context) error {
	if a.branch == keepBranch || a.free.yes {
		return nil
	}
	if !a.CanAsk() {
		return exit.WithHint(errors.New("nothing was changed: there is no terminal to ask on"), exit.Usage, "if you mean all of the above, add --yes")
	}
	answer, err := a.AskLine(ctx, "give up this branch"+prose.Mark(a.branch == keepSnapshots, "'s writes to buckets")+"? [y/N]")
	if word := strings.ToLower(strings.TrimSpace(answer)); err == nil && word != "y" && word != "yes" {
		return exit.WithHint(errors.New("declined; nothing was changed"), exit.Failed, "to go ahead, run the same command again and answer yes")
	}
	return err
}

// keep fails unless the vault has everything afterwards.
func (a *answering) keep(ctx context.Context) error {
	if err := a.session.Replica.CheckRead(); err != nil {
		return exit.WithHint(err, exit.NoRight, "add this copy on a machine that may read the vault, and keep the branch there; then reject it here")
	}
	isWhole := len(a.unread) == 0
	for _, b := range slices.Backward(a.lacking) {
		err := a.branches.With(ctx, b.index, a.session, func(from *vault.Session) error {
			whole, err := a.carry(ctx, from, b)
			isWhole = isWhole && whole
			return err
		})
		if err != nil {
			return err
		}
	}
	if isWhole {
		return nil
	}
	return exit.WithRemedy(errors.New("not all of the other branch could be carried, so the alarm stays"), exit.Unread, remedy.Remedy{
		Kind: rejectTheBranch, Text: "try another copy, or holdfast recover --offsite COPY --snapshot ID --target DIR --phrase-file KIT; then give up the rest", Command: a.commandFor(rejectBranch), Destroys: true,
	})
}

// carry copies a branch's snapshots and holds into the vault, and reads them back.
func (a *answering) carry(ctx context.Context, from *vault.Session, b lackedBranch) (isWhole bool, _ error) {
	plan, err := carry.PlanBranch(ctx, from, a.session, b.entries)
	if err != nil {
		return false, err
	}
	if _, err := plan.CheckPresent(ctx); err != nil {
		return false, err
	}
	err = progress.Carrying(ctx, a.App, a.session, func(settings backuprun.Backup) error {
		return plan.Run(ctx, settings, func(snap catalog.Snapshot, made backuprun.Result) {
			a.Say("snapshot %.8s is back as %.8s", snap.ID(), made.Final.Link.CID.Hex())
		})
	})
	if err != nil {
		return false, err
	}
	var copies []history.Link
	for original, made := range plan.Copies() {
		if b.entries[original.Link.CID] {
			copies = append(copies, made.Link)
		}
	}
	if _, err := carry.ReadBack(ctx, a.session, copies, 0); err != nil {
		return false, err
	}
	return a.warnOfRest(from, b, plan) == 0, nil
}

// warnOfRest names what was not carried, and returns how much that is.
func (a *answering) warnOfRest(from *vault.Session, b lackedBranch, plan *carry.Copy) (count int) {
	for _, e := range b.Own {
		if e.Height > from.Replica.History.Height(e.Lane) {
			count++
		}
	}
	if count > 0 {
		a.Warn("not carried: %s after one that the copy has lost", prose.Plural(count, "commit"))
	}
	for _, k := range plan.Skipped {
		if b.entries[k.Snapshot.Link.CID] {
			count++
			a.Warn("not carried: snapshot %.8s: %v", k.Snapshot.ID(), k.Err)
		}
	}
	for _, k := range plan.Lacks {
		a.Warn("not carried: %q of snapshot %.8s: %v", k.Path, k.Snapshot.ID(), k.Err)
	}
	return count + len(plan.Lacks)
}
