package setupcmd

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/thisstore"
	"holdfast/vault/local"
)

// gatewayVault is the name of the vault that serve s3 --store makes.
const gatewayVault = "store"

// VaultOnStore gives the machine a vault in a store, as setup --yes does, but no job and no service. With a kit it joins
// that kit's vault. It leaves standard output to the gateway.
func VaultOnStore(ctx context.Context, a *cli.App, folders thisstore.Folders, words *local.Kit) error {
	if !a.JSON {
		defer a.Divert()()
	}
	s := &session{App: a, cmd: &cobra.Command{}}
	s.define(s.cmd) // sets the defaults
	s.yes, s.noSchedule = true, true
	s.store = folders
	s.words = words
	if err := s.read(ctx, nil); err != nil {
		return err
	}
	if err := s.findVault(ctx); err != nil || s.start == startExisting {
		return err
	}
	if s.start == startNew {
		if err := cmp.Or(s.checkNewKit(s.kit), s.showStore(ctx), s.settleTimes(ctx)); err != nil {
			return err
		}
	}
	unlock, err := s.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if err := s.vaultStep(ctx); err != nil {
		return err
	}
	return s.openSteps(ctx)
}
