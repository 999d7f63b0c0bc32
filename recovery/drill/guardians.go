package drill

import (
	"context"
	"errors"
	"time"

	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

// grantLife bounds a drill with guardians' shares. The key that the grant names ends with the process.
const grantLife = 7 * 24 * time.Hour

// connectAsGuardians recovers the vault as a new machine would, with a profile that exists only in memory.
func (d Drill) connectAsGuardians(ctx context.Context, w *workspace, o local.Options) (*replica.Replica, error) {
	kit, err := d.Guardians.Kit(ctx)
	if resultOf(err) == ledger.DrillError {
		err = resultError{ledger.DrillShares, err}
	}
	if err != nil {
		return nil, err
	}
	p, err := profileOf(ctx, kit, o)
	if err != nil {
		return nil, err
	}
	h := local.Home{Dir: w.dir, Cache: w.dir}
	if err := linkguard.MkdirAll(h.VaultDir(p.Name), 0o700); err != nil {
		return nil, err
	}
	return replica.Connect(ctx, h, p, o)
}

func profileOf(ctx context.Context, kit local.Kit, o local.Options) (p local.Profile, err error) {
	f, nodes, err := lookup.Lookup{Vault: kit.Vault, Network: kit.Network, Bootstrap: kit.Bootstrap, Options: o}.Connect(ctx)
	if err != nil {
		return p, err
	}
	chain, err := f.Chain(ctx, kit.Vault, nodes)
	if err := errors.Join(err, f.Close()); err != nil {
		return p, err
	}
	p = local.Profile{Name: "drill", Vault: kit.Vault, Charter: chain.Charters()[0], Bootstrap: kit.Bootstrap, Transient: true}
	p.AddBootstrap(lookup.MemberAddrs(chain.Current(), nodes))
	if p.Device, p.Index, err = local.NewDeviceKeys(); err != nil {
		return p, err
	}
	now := lookup.JudgedBy(o.Now(), nodes, lookup.MemberOf(chain.Current()))
	if p.Grant, err = local.SignGrant(kit.Entropy, chain.Current(), p, p.Name, ledger.Read, now, grantLife); err != nil {
		return p, err
	}
	err = p.DeriveKeys(kit.Entropy, chain.Since(kit.Vault), ledger.Read)
	return p, err
}
