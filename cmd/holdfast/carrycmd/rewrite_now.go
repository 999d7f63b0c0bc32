package carrycmd

import (
	"context"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/progress"
	"holdfast/node/ownstore"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/forget"
)

// rewriteNow is rewrite --now. It asks before it makes the replacements: beside them, keep rules could delete the originals.
func rewriteNow(ctx context.Context, a *cli.App, s *vault.Session, owner *atonce.Owner, plan *carry.Rewrite, reason string) error {
	var old []catalog.Snapshot
	for _, found := range plan.With(carry.Replace, carry.Replaced, carry.Drop) {
		old = append(old, found.Snapshot)
	}
	printFindings(a, plan)
	if len(old) == 0 {
		sumUpRewrite(a, plan, true)
		return nil
	}
	warnOfRemains(a, plan)
	if err := owner.AgreeToRewrite(ctx, s, old); err != nil {
		return err
	}
	if err := owner.MeasureFirst(ctx, s); err != nil {
		return err
	}
	defer ownstore.Store{Home: s.Replica.Home.Dir}.BorrowHeadroom(ctx)()
	if err := progress.Carrying(ctx, a, s, func(b backuprun.Backup) error { return plan.Run(ctx, b) }); err != nil {
		return explainThin(err)
	}
	ids := replacedIDs(plan)
	if len(ids) == 0 {
		return nil
	}
	for _, found := range plan.With(carry.Replaced) {
		a.Reportf(rewriteMessageOf(found), "%-8s  %.8s  now %.8s\n", found.Action, found.Snapshot.ID(), found.New)
	}
	choice, err := s.Forget.Choose(ctx, forget.Forget{Refs: ids})
	if err != nil {
		return err
	}
	return owner.DeleteRewritten(ctx, s, choice.Leave, reason)
}
