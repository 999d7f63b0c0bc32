package deleting

import (
	"context"
	"errors"
	"fmt"

	"holdfast/app/diagnosis"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/deletion/requests"
)

// ForgetFlags are the flags of `forget`.
type ForgetFlags struct {
	Filter               catalog.Filter
	Policy               retention.Policy
	Tags                 []string
	EmptyTag             bool // an empty one of tags keeps the snapshots without tags
	Apply, Prune, DryRun bool
	Hold                 bool
	Reason, Phrase       string
}

// Finish checks the flags and completes the policy.
func (f *ForgetFlags) Finish(args []string) error {
	f.Apply = (f.Apply || f.Prune) && !f.DryRun
	for _, list := range f.Tags {
		if names := typed.Names(list); len(names) > 0 { // an empty one is no rule, as of an unset variable
			f.Policy.Tags = append(f.Policy.Tags, names)
		} else if list == "" && f.EmptyTag {
			f.Policy.Tags = append(f.Policy.Tags, []string{retention.Untagged})
		}
	}
	least := f.Policy.Last
	for _, r := range f.Policy.Periods() {
		least = min(least, *r.Count)
	}
	if least < retention.All {
		return exit.Usagef("%d is not a valid count of snapshots to keep; -1 keeps all", least)
	}
	filtered := len(f.Filter.Devices)+len(f.Filter.Hosts)+len(f.Filter.Paths)+len(f.Filter.Tags) > 0
	switch {
	case len(args) == 0 && f.Policy.Empty():
		return exit.Usagef("name the snapshots to delete, or choose what to keep with --keep-...")
	case len(args) > 0 && (!f.Policy.Empty() || filtered):
		return exit.Usagef("named snapshots cannot be combined with --keep-..., --device, --host, --path or --tag")
	case len(args) > 0 && f.Hold:
		return exit.Usagef("--hold needs --keep-...; to hold named snapshots, use holdfast hold")
	case len(f.Reason) > ledger.MaxReason:
		return exit.Usagef("--reason is too long: at most %d bytes", ledger.MaxReason)
	}
	return nil
}

// RunNamed carries out what has passed for the named snapshots, and not for others beside them.
func RunNamed(ctx context.Context, a *cli.App, s *vault.Session, c forget.Choice) error {
	var wider []requests.Case
	err := RunAll(ctx, a, s, func(k requests.Case) bool {
		if k.State == ledger.StatePassed && c.Concerns(k) && !c.Covers(k) {
			wider = append(wider, k)
			return false
		}
		return c.Concerns(k)
	})
	if err != nil || len(wider) == 0 {
		return err
	}
	id := wider[0].ID()[:8]
	return exit.WithRemedy(fmt.Errorf("%w: request %s has passed, and also names snapshots that are not named here", ErrWaiting, id), exit.Forbidden,
		remedy.Stepf("%v lists them all, and %v deletes them all; to delete only these, veto that request first", remedy.Command{"release", "show", id}, remedy.Command{"release", "run", id}))
}

// AskFor requests the deletions that have not been requested yet.
func AskFor(ctx context.Context, a *cli.App, s *vault.Session, leave []catalog.Snapshot, f ForgetFlags) error {
	if len(leave) == 0 {
		return nil
	}
	owner, err := access.OwnerOf(a, s, f.Phrase)
	if err != nil {
		return err
	}
	asked, err := s.Requests.Request(ctx, leave, f.Reason, owner)
	for _, one := range asked {
		a.Report(requestMessage{Request: one.Request.Hex(), Kind: one.Kind, Snapshots: one.Targets, Members: one.Kept}, func() {
			stored := a.Terms(", stored by "+prose.Plural(one.Kept, "operator"), "")
			a.Say("asked to delete %s: request %.8s%s", prose.Plural(one.Targets, "snapshot"), one.Request.Hex(), stored)
		})
	}
	if len(asked) > 0 {
		SayWhatCopiesKeep(a)
	}
	if errors.Is(err, requests.ErrNeedsOwner) {
		return exit.WithRemedy(needsWords{err}, exit.NoRight, remedy.Stepf("add --phrase-file KIT, which starts the cooling-off period"),
			HintAppoint().After("for a nightly job, ").OnlyIf(!diagnosis.NeedsNoWait(s)))
	}
	if errors.Is(err, requests.ErrHeld) {
		return exit.WithRemedy(err, exit.Forbidden, remedy.Stepf("nothing can delete it before then; %v shows all holds", remedy.Command{"hold", "list"}))
	}
	return err
}

// needsWords is requests.ErrNeedsOwner for a person, who is the owner as a rule.
type needsWords struct{ error }

func (needsWords) Error() string {
	return "nothing was requested: in a vault without guardians, deleting needs the recovery kit"
}

func (e needsWords) Unwrap() error { return e.error }
