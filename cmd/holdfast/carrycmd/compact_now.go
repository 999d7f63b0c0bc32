package carrycmd

import (
	"context"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/cmd/holdfast/progress"
	"holdfast/internal/prose"
	"holdfast/vault"
	"holdfast/vault/carry/compact"
	"holdfast/vault/deletion/forget"
)

// compactNow is compact --now. It asks once the new snapshots are verified: making them destroys nothing.
func compactNow(ctx context.Context, a *cli.App, maxUnused float64, f deleting.ForgetFlags, yes bool) error {
	owner, err := ordering.Begin(ctx, a, f.Phrase, yes)
	if err != nil {
		return err
	}
	s, _, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	var plan *compact.Plan
	if err = owner.Check(ctx, s); err == nil {
		err = owner.MeasureFirst(ctx, s)
	}
	if err == nil {
		plan, err = compact.New(progress.WithSteps(ctx, a), s, maxUnused)
	}
	if err == nil && !hasWork(plan) {
		defer s.Close()
		f.Apply = true
		return endCompaction(a, plan, explainNoWork(ctx, a, s, plan, f, maxUnused))
	}
	if s.Close(); err != nil {
		return err
	}
	return endCompaction(a, plan, applyCompaction(ctx, a, s.Replica.Home, s.Replica.Profile.Name, plan, func(s *vault.Session, old []string) error {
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
		a.Say("the new snapshots have the same files, times and holds; this frees about %s", prose.FormatSize(max(0, plan.Freed())))
		d, err := atonce.PlanReplaced(ctx, s, choice.Leave)
		if err != nil {
			return err
		}
		return owner.Delete(ctx, s, d, f.Reason)
	}))
}
