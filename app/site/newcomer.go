package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/network/addressbook"
	"holdfast/p2p/network/pass"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

// This file holds what a site saves of a node that the charters of one of its vaults prove.

// Vaults are those of which a site's user has a device, or is a guardian.
type Vaults struct {
	Home    local.Home
	Options local.Options
}

// keptVault is one of them.
type keptVault struct {
	name     string
	place    guardian.Place
	verified lookup.Verified
	save     func(addrs []string) error // puts them before the saved ones
}

// all leaves out what cannot be read.
func (v Vaults) all() (all []keptVault) {
	verified := map[ident.CID]lookup.Verified{}
	names, _ := v.Home.Names()
	for _, name := range names {
		if k, err := v.ofDevice(name); err == nil {
			all = append(all, k)
			verified[k.place.Vault] = k.verified
		}
	}
	store := guardian.StoreIn(v.Home.Dir)
	guarded, _ := store.List()
	for _, g := range guarded {
		all = append(all, keptVault{g.Name, g.Place, verified[g.Vault], func(addrs []string) error {
			return store.Refresh(guardian.Place{Vault: g.Vault, Network: g.Network, Bootstrap: addrs})
		}})
	}
	return all
}

func (v Vaults) ofDevice(name string) (keptVault, error) {
	p, err := v.Home.Load(name)
	if err != nil {
		return keptVault{}, err
	}
	verified, err := replica.VerifiedBy(v.Home, p)
	if err != nil {
		return keptVault{}, err
	}
	place := guardian.Place{Vault: p.Vault, Network: verified.Chain.Current().Network, Bootstrap: p.Bootstrap}
	return keptVault{name, place, verified, func(addrs []string) error {
		p, err := v.Home.Load(name) // another program may have saved new keys during the proof
		if err != nil {
			return err
		}
		p.PreferBootstrap(addrs)
		return v.Home.Save(p)
	}}, nil
}

// Meet saves those nodes at some addresses that the charters of a device's vault prove, and returns the names of their
// operators. It does nothing if the device has all those addresses.
func (s Site) Meet(ctx context.Context, v Vaults, name string, addrs []string) ([]string, error) {
	k, err := v.ofDevice(name)
	isNew := func(a string) bool { return !slices.Contains(k.place.Bootstrap, a) }
	if err != nil || !slices.ContainsFunc(addrs, isNew) {
		return nil, err
	}
	return s.meet(ctx, v, k, p2p.NodesAt(addrs), addrs)
}

// meetInAll is Meet for one node, and for each vault of its network that has no address of it. It reports whether any
// has proved it. A vault that fails does not hold up the others.
func (s Site) meetInAll(ctx context.Context, v Vaults, network string, node ident.PublicKey, addrs []string) (proved bool, failed error) {
	for _, k := range v.all() {
		if cmp.Or(k.place.Network, network) != network || k.hasAddressOf(node) {
			continue
		}
		_, err := s.meet(ctx, v, k, []ident.PublicKey{node}, addrs)
		proved = proved || err == nil
		if !errors.Is(err, lookup.ErrNotNamed) {
			failed = errors.Join(failed, err)
		}
	}
	return proved, failed
}

func (k keptVault) hasAddressOf(node ident.PublicKey) bool {
	return slices.Contains(p2p.NodesAt(k.place.Bootstrap), node)
}

func (s Site) meet(ctx context.Context, v Vaults, k keptVault, wanted []ident.PublicKey, addrs []string) ([]string, error) {
	l := lookup.Lookup{Vault: k.place.Vault, Network: k.place.Network, Options: v.Home.WithBook(v.Options), Cache: v.Home.CacheDir(k.place.Vault)}
	l.Bootstrap = slices.Concat(addrs, lookup.SoundAddresses(k.place.Bootstrap, addrs, v.Options))
	proof, err := l.Prove(ctx, wanted, k.verified)
	if err != nil {
		return nil, fmt.Errorf("vault %s: %w", k.name, err)
	}
	// The old nodes tie the new ones to their network in the book, where programs that run find them.
	book := addressbook.Book{Dir: s.Home, Shared: s.Dir}
	if err := errors.Join(book.Note(proof.Network, p2p.NodesAt(k.place.Bootstrap), proof.Listings), k.save(proof.Addrs)); err != nil {
		return nil, err
	}
	if n, err := pass.Open(s.Home); err == nil && n.Name == proof.Network {
		if err := n.LearnFrom(ctx, proof.Addrs); err != nil { // the vault works without it
			v.Options.WithDefaults().Warn("the list of participants is not updated: " + err.Error())
		}
	}
	return proof.Names, nil
}
