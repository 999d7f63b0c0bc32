package servecmd

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/vault/local"
)

// onStore carries out --store. The nodes run in the gateway's process, so a container needs no other.
func (p *process) onStore(ctx context.Context, a *cli.App, store thisstore.Folders, maker VaultMaker) (err error) {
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
	var kit *local.Kit
	if p.phrase != "" && p.phrase != "-" { // standard input can be read only once, and the take-over needs it
		words, err := a.ReadKit(p.phrase)
		if err != nil {
			return err
		}
		kit = &words
	}
	p.churns, err = maker.Make(ctx, a, store, kit)
	return err
}

// readVariables takes what the environment says about keys and buckets, before anything is made.
func (p *process) readVariables() (err error) {
	if p.buckets, err = namedBuckets(); err != nil {
		return err
	}
	p.keys, err = readGivenKeys()
	return err
}

// refuseWithoutStore refuses the flags of a new vault where no vault is made.
func refuseWithoutStore(c *cobra.Command, store thisstore.Folders, flags []string) error {
	if i := slices.IndexFunc(flags, c.Flags().Changed); i >= 0 && len(store) == 0 {
		return exit.Usagef("--%s needs --store", flags[i])
	}
	return nil
}
