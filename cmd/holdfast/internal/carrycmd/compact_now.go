package carrycmd

import (
	"context"

	"holdfast/cmd/holdfast/internal/atonce"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/deleting"
	"holdfast/cmd/holdfast/internal/progress"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/compact"
	"holdfast/vault/forget"
)

// compactNow is compact --now. It asks once the new snapshots are verified: making them destroys nothing.
func compactNow(ctx context.Context, a *cli.App, maxUnused float64, f deleting.ForgetFlags, yes bool) error {
	owner, err := atonce.Begin(ctx, a, f.Phrase, yes)
	if err != nil {
		return err
	}
	s, _, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	var plan *compact.Plan
	if err = owner.Check(ctx, s); err == nil {
		plan, err = compact.New(progress.WithSteps(ctx, a), s, maxUnused)
	}
	if s.Close(); err != nil {
		return err
	}
	if len(plan.With(compact.Repack, carry.Replaced, carry.Drop)) == 0 {
		a.Say("nothing to repack on this device")
		return endCompaction(a, plan, nil)
	}
	return endCompaction(a, plan, applyCompaction(ctx, a, s.Home, s.Profile.Name, plan, func(s *vault.Session, old []string) error {
		for _, st := range plan.Steps {
			printCompactStep(a, st)
		}
		if len(old) == 0 {
			return nil
		}
		choice, err := s.Forget.Choose(ctx, forget.Forget{Refs: old})
		if err != nil {
			return err
		}
		d, err := atonce.PlanReplaced(ctx, s, choice.Leave)
		if err != nil {
			return err
		}
		return owner.Delete(ctx, s, d, f.Reason)
	}))
}
