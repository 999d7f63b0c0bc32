package recovercmd

import (
	"context"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/thisstore"
	"holdfast/internal/format/seats"
	"holdfast/vault/local"
)

// openStore lets this machine run the store in the folders of --store, and returns its addresses.
func (f recoverFlags) openStore(ctx context.Context, a *cli.App, kit local.Kit) ([]string, error) {
	if len(f.store) == 0 {
		return nil, nil
	}
	p, err := f.store.Plan(a)
	if err == nil {
		err = thisstore.CheckKit(p, kit)
	}
	if err != nil {
		return nil, err
	}
	return f.store.Apply(ctx, a)
}

// withStoreHint names --store where the vault of a store was not found without it.
func (f recoverFlags) withStoreHint(err error, kit local.Kit) error {
	if len(f.store) > 0 || !seats.IsNetwork(kit.Network) || exit.Explain(err).Exit != exit.Network {
		return err
	}
	return exit.WithHint(err, exit.Network, "this vault began on your own disks: add --store DIR for each one that you have; if friends hold it now, add --bootstrap with the line of their holdfast node address")
}
