package paper

import (
	"context"
	"errors"
	"fmt"

	"holdfast/p2p"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// Complete finds the vault that a kit's words own. It returns the kit with the vault's ID and
// its members' current addresses first, and the people of the charter in force. The error is
// lookup.ErrWrongWords if the kit names a vault that its words do not own.
func Complete(ctx context.Context, k local.Kit, bootstrap []string, o local.Options) (_ local.Kit, _ People, err error) {
	known := append(bootstrap, lookup.SoundAddresses(k.Bootstrap, bootstrap, o)...)
	f, nodes, err := lookup.Lookup{Vault: k.Vault, Network: k.Network, Bootstrap: known, Options: o}.Connect(ctx)
	if err != nil {
		return k, People{}, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	f.Owner = k.Entropy.OwnerKey().Public()
	first, more, err := f.Find(ctx, k.Vault)
	if err != nil {
		return k, People{}, fmt.Errorf("find vault: %w", err)
	}
	nodes = p2p.Union(nodes, more)
	charters, err := f.Charters(ctx, first.CID(), nodes)
	if err != nil {
		return k, People{}, fmt.Errorf("find vault: %w", err)
	}
	newest := charters[len(charters)-1]
	k.Vault, k.Network, k.Bootstrap = first.CID(), newest.Network, lookup.KitAddrs(newest, nodes, known)
	return k, PeopleOf(newest), nil
}
