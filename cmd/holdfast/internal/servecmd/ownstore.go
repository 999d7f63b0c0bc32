package servecmd

import (
	"cmp"
	"context"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/thisstore"
)

// onStore carries out --store. The nodes run in the gateway's process, so a container needs no other.
func (p *process) onStore(ctx context.Context, a *cli.App, store thisstore.Folders, makeVault VaultMaker) error {
	if len(store) == 0 {
		return nil
	}
	_, badSize := cacheSize(p.cacheSize)
	if err := cmp.Or(p.checkFlags(), badSize); err != nil {
		return err
	}
	if p.readOnly || p.standby {
		return exit.Usagef("--store is for the one gateway that writes; with --read-only or --standby, leave it out")
	}
	thisstore.RunInside(ctx)
	if p.phrase == "" || p.phrase == "-" { // standard input can be read only once, and the take-over needs it
		return makeVault(ctx, a, store, nil)
	}
	kit, err := a.ReadKit(p.phrase)
	if err != nil {
		return err
	}
	return makeVault(ctx, a, store, &kit)
}
