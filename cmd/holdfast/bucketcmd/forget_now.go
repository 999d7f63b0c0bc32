package bucketcmd

import (
	"context"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// forgettingNow is bucket forget --now.
type forgettingNow struct {
	bucketpast.Forgetting
	older, phrase string
	erasing, yes  bool
}

func (f forgettingNow) run(ctx context.Context, a *cli.App) (err error) {
	if f.erasing && f.older == "" && len(f.States) == 0 {
		f.older = "0s"
	}
	if _, err := forgetBefore(f.Forgetting, f.older, a.Clock()); err != nil {
		return err
	}
	owner, err := ordering.Begin(ctx, a, f.phrase, f.yes)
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
	if err := f.separate(ctx, a); err != nil {
		return err
	}
	f.Before, _ = forgetBefore(f.Forgetting, f.older, a.Clock()) // an age counts from the end of the copying
	d, err := f.choose(ctx, a, s)
	if err != nil {
		return gateways.Explain(err)
	}
	if f.DryRun {
		owner.Preview(d)
		return nil
	}
	return owner.Delete(ctx, s, d, f.Reason)
}

// separate commits, and copies live data away from deleted data, which the newest state would otherwise keep. It destroys
// nothing. If it fails, as on a full disk, what is apart already can still go.
func (f forgettingNow) separate(ctx context.Context, a *cli.App) error {
	if f.DryRun {
		return nil
	}
	if f.erasing {
		return eraseUndated(ctx, a)
	}
	if err := compactLogs(ctx, a, func(string, ...any) {}); ctx.Err() != nil {
		return err
	} else if err != nil {
		a.Warn("recent deletions may keep their space: %v; run the same command again afterwards", err)
	}
	return nil
}

// choose prints what can go.
func (f forgettingNow) choose(ctx context.Context, a *cli.App, s *vault.Session) (atonce.Deletion, error) {
	c, err := gateways.Config(a)
	if err != nil {
		return atonce.Deletion{}, err
	}
	v, err := bucketvault.Open(ctx, bucketvault.Config{Home: c.Home, Name: c.Name, Options: c.Options, Program: c.Program})
	if err != nil {
		return atonce.Deletion{}, err
	}
	defer v.Close() // it writes caches only
	f.DryRun = true
	chosen, err := bucketpast.Forget(ctx, v, f.Forgetting)
	if err == nil {
		_, err = s.Replica.Sync(ctx)
	}
	if err != nil {
		return atonce.Deletion{}, err
	}
	warnOfLosses(ctx, a, v, f.Before, chosen.Named...)
	printForgotten(a, f.Forgetting, chosen)
	named := map[ident.CID]bool{}
	for _, commit := range chosen.Commits {
		named[commit.Entry] = !s.Replica.Releases.IsForgotten(commit.Entry)
	}
	var leave []catalog.Snapshot
	for _, links := range s.Replica.History.Lanes {
		for _, l := range links {
			if named[l.CID] {
				leave = append(leave, catalog.Snapshot{Link: l})
			}
		}
	}
	return atonce.Plan(ctx, s, "commit", leave)
}
