package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/system/linkguard"
	"holdfast/recovery/drill"
	"holdfast/recovery/offline"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

func checkCopyDrill(c *cobra.Command, f fromcopy.Flags) error {
	if fl := c.Flags(); f.Address != "" && (fl.Changed("as-guardians") || fl.Changed("schedule")) {
		return exit.Usagef("--offsite cannot be used with --as-guardians or --schedule")
	}
	return f.Check(c.Flags())
}

// drillFromCopy downloads into an empty folder, so that the copy itself is tested. A copy that cannot be opened
// fails the command, and no drill is noted.
func drillFromCopy(ctx context.Context, a *cli.App, plan drill.Plan, f fromcopy.Flags, config configFile) error {
	d, err := drillOf(a, plan)
	if err != nil {
		return err
	}
	if len(d.Profile.Identities) == 0 {
		return snaps.ErrMayNotRead()
	}
	if !f.IsFolder() {
		f.CopyTo = filepath.Join(d.Home.CacheDir(d.Profile.Vault), "drill-offsite")
		remove, err := emptyFolder(ctx, f.CopyTo, d)
		if err != nil {
			return drillRefused(err)
		}
		defer remove()
	}
	a.Offline = true
	c, ctx, err := fromcopy.Open(ctx, a, f, offline.Config{Vault: d.Profile.Vault})
	if err != nil {
		return err
	}
	defer c.Close()
	d.CopyName = c.Address.String()
	d.Copy = func(ctx context.Context, h local.Home, p local.Profile, o local.Options) (*replica.Replica, error) {
		rep, unused, err := c.Replica(ctx, h, p, o)
		if err == nil && unused.Damaged > 0 {
			lost := fmt.Errorf("the copy's ledger is damaged, and %s cannot be used: %w", prose.Plural(unused.Damaged, "commit"), object.ErrLost)
			return nil, errors.Join(lost, rep.Close())
		}
		return rep, err
	}
	if err := runDrill(ctx, a, d, config); err != nil {
		c.NoteLoss(ctx, err)
		return c.Explain(err)
	}
	return c.Unfinished.Err("the drill has not tested the newest backups")
}

// emptyFolder removes what a killed drill has left there, and keeps other drills away until remove is called.
func emptyFolder(ctx context.Context, dir string, d drill.Drill) (remove func(), _ error) {
	if err := linkguard.MkdirAll(filepath.Dir(dir), 0o700); err != nil {
		return nil, err
	}
	unlock, err := local.LockFile(ctx, dir+".lock", d.Profile.Name, d.Options)
	if err != nil {
		return nil, err
	}
	if err := linkguard.RemoveAll(dir); err != nil {
		unlock()
		return nil, err
	}
	return func() {
		_ = linkguard.RemoveAll(dir) // the next drill removes what stays
		unlock()
	}, nil
}
