package access

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/visit"
)

// Lookup says which vault is meant and where to ask for it: by its ID and bootstrap
// addresses, on any machine, as this machine knows it, or as the key file or the guardian's store names it.
func Lookup(a *cli.App, f PlaceFlags) (lookup.Lookup, error) {
	l := lookup.Lookup{Network: f.Network, Options: a.Options()}
	var err error
	if l.Bootstrap, err = a.Addresses(f.Bootstrap); err != nil {
		return l, err
	}
	id, noID := ident.ParseCID(typed.Plain(a.VaultRef()))
	if noID == nil && len(l.Bootstrap) > 0 {
		l.Vault = id
		return l, nil
	}
	h, err := cli.Home()
	if err != nil {
		return l, err
	}
	name, err := h.Find(a.VaultRef())
	if noID == nil && errors.Is(err, local.ErrAmbiguous) { // several profiles of one vault
		l.Vault = id
		l.Bootstrap, err = addressesOf(h, id)
		return l, err
	}
	if errors.Is(err, local.ErrNoVault) {
		if place, ok := PlaceIn(a, f.Key); ok {
			l.Vault, l.Network, l.Bootstrap = place.Vault, cmp.Or(l.Network, place.Network), append(l.Bootstrap, place.Bootstrap...)
			return l, nil
		}
		if g, unlisted := Guarded(a.VaultRef()); unlisted == nil {
			l.Vault, l.Network, l.Bootstrap = g.Vault, cmp.Or(l.Network, g.Network), g.AddressesAfter(l.Bootstrap)
			return l, nil
		} else if !errors.Is(unlisted, guardian.ErrNotGuarded) {
			return l, unlisted
		}
		return l, exit.WithHint(err, exit.NoVault, "on a machine that does not know the vault, give its ID with --vault, and --bootstrap ADDR")
	}
	if err != nil {
		return l, err
	}
	p, err := h.Load(name)
	l.Vault, l.Bootstrap = p.Vault, append(l.Bootstrap, p.Bootstrap...)
	return l, err
}

// addressesOf returns the bootstrap addresses in all of this machine's profiles of a vault.
func addressesOf(h local.Home, id ident.CID) (all []string, err error) {
	names, err := h.Names()
	for _, name := range names {
		if p, err := h.Load(name); err == nil && p.Vault == id {
			all = append(all, p.Bootstrap...)
		}
	}
	return all, err
}

// PlaceIn returns the one vault that a guardian's key file names, or of several the one
// whose ID --vault gives.
func PlaceIn(a *cli.App, path string) (place guardian.Place, ok bool) {
	if path == "" {
		return place, false
	}
	c, err := guardian.ReadContribution(path)
	if err != nil {
		return place, false
	}
	found := slices.DeleteFunc(c.Places, func(p guardian.Place) bool { return a.Vault != "" && p.Vault.String() != typed.Plain(a.Vault) })
	if len(found) != 1 {
		return place, false
	}
	return found[0], true
}

// PlaceFlags say where a guardian, on any machine, finds the vault.
type PlaceFlags struct {
	Bootstrap []string
	Network   string
	Key       string // a guardian's key file, which may name vaults and addresses
}

func (f *PlaceFlags) Add(c *cobra.Command) {
	c.Flags().StringSliceVar(&f.Bootstrap, "bootstrap", nil, "address of a node (multiaddr), or a file with one address per line")
	c.Flags().StringVar(&f.Network, "network", "", "name of the network (default: that of the bootstrap node)")
}

// Visit finds the vault that --vault names.
func Visit(ctx context.Context, a *cli.App, f PlaceFlags) (*visit.Visit, error) {
	where, err := Lookup(a, f)
	if err != nil {
		return nil, err
	}
	HintsForVisit(a, where, f)
	v, err := Open(ctx, where)
	if err == nil {
		a.SetOwnStore(situation.IsOneStore(v.Charter()))
	}
	if key, unread := guardian.ReadKey(f.Key); err == nil && unread == nil {
		if err := v.ReadAs(key.Approval); err != nil {
			a.Warn("names and sizes cannot be read: %v", err)
		}
	}
	return v, err
}

// VaultID is the vault that --vault names. One that this machine does not know is named by its ID.
func VaultID(a *cli.App) (ident.CID, error) {
	if id, err := ident.ParseCID(a.VaultRef()); err == nil {
		return id, nil
	}
	where, err := Lookup(a, PlaceFlags{})
	return where.Vault, err
}
