package releasecmd

import (
	"context"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/vault/deletion/forget"
)

// forgetNow is forget --now.
func forgetNow(ctx context.Context, a *cli.App, args []string, f deleting.ForgetFlags, yes bool) error {
	owner, err := ordering.Begin(ctx, a, f.Phrase, yes)
	if err != nil {
		return err
	}
	s, _, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := owner.Check(ctx, s); err != nil {
		return err
	}
	choice, err := s.Forget.Choose(ctx, forget.Forget{Refs: args, Filter: f.Filter, Policy: f.Policy, AtOnce: true})
	if err != nil {
		return err
	}
	if err := checkKeepTag(a, f, choice); err != nil {
		return err
	}
	PrintChoice(a, choice)
	snaps.TellUnmatchedFilter(ctx, s, f.Filter, a.Warn)
	warnUnmatchedTags(a, f, choice)
	if err := checkAskedVersions(ctx, s, choice); err != nil {
		return err
	}
	d, err := atonce.Plan(ctx, s, "snapshot", choice.Unasked())
	if err != nil {
		return err
	}
	if f.DryRun {
		owner.Preview(d)
		return nil
	}
	return owner.Delete(ctx, s, d, f.Reason)
}
