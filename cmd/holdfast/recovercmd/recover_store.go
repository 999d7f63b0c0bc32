package recovercmd

import (
	"context"
	"errors"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node/ownstore"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/store/seats"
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
	if err == nil {
		err = thisstore.Explain(ownstore.CheckRunnable(p.Layout))
	}
	if err != nil {
		return nil, err
	}
	return f.store.Apply(ctx, a)
}

// silentStoreError leaves out why each of the kit's addresses has failed. They are dead whenever the store is gone.
type silentStoreError struct{ cause error }

func (silentStoreError) Error() string { return "the vault's store is out of reach" }

func (e silentStoreError) Unwrap() error { return e.cause }

// withStoreHint names --store where the vault of a store was not found without it, and --offline where its seats do not run.
func (f recoverFlags) withStoreHint(err error, kit local.Kit) error {
	if !seats.IsNetwork(kit.Network) || exit.Explain(err).Exit != exit.Network {
		return err
	}
	if len(f.store) > 0 {
		return exit.WithRemedy(exit.AboutInput(err, "store"), exit.Network, situation.ReadOffline("add --store for each further disk that you have; to read damaged disks as they are", f.store...))
	}
	if len(f.bootstrap) == 0 && errors.Is(err, p2p.ErrUnreachable) && !denial.In(err) {
		err = silentStoreError{err}
	}
	named := prose.Mark(len(kit.Disks) > 0, " (the kit names "+prose.Some(kit.Disks)+")")
	return exit.WithRemedy(exit.AboutInput(err, "store", "bootstrap"), exit.Network,
		remedy.Stepf("this vault began on your own disks: add --store DIR for each one that you have%s", named),
		remedy.Stepf("add --bootstrap with the line of their %v", remedy.Command{"node", "address"}).When("if friends hold it now"))
}
