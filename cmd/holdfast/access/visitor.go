package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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

// VisitorFlags say who acts in a vault without this machine's device, which a thief may have revoked:
// the owner with the words, a guardian with a key, or with an address alone a person who only looks.
type VisitorFlags struct {
	phrase string
	Place  PlaceFlags
	signs  bool // see CheckSigner
}

func (f *VisitorFlags) Add(c *cobra.Command) {
	f.Place.Add(c)
	c.Flags().StringVar(&f.Place.Key, "key", "", "act as a guardian, on any machine: the guardian's key file")
	c.Flags().StringVar(&f.phrase, "phrase-file", "", "act as the owner, on any machine: file with the kit or the 24 words; - for standard input")
}

// Visits reports whether the vault is reached without a device: the flags say so, or this machine only guards it.
func (f VisitorFlags) Visits(a *cli.App) bool {
	if f.given() {
		return true
	}
	_, own := ownVault(a.VaultRef())
	_, guarded := Guarded(a.VaultRef())
	return errors.Is(own, local.ErrNoVault) && !errors.Is(guarded, guardian.ErrNotGuarded)
}

// SelectVaultOf is the function of that name, unless the words name the vault.
func (f VisitorFlags) SelectVaultOf(ctx context.Context, a *cli.App, ref string) error {
	if f.phrase != "" {
		return nil
	}
	return SelectVaultOf(ctx, a, f.Place, ref)
}

func (f VisitorFlags) given() bool {
	return f.phrase != "" || f.Place.Key != "" || len(f.Place.Bootstrap) > 0
}

// CheckSigner is for a command that signs something.
func (f *VisitorFlags) CheckSigner() error {
	if f.signs = true; f.given() && f.phrase == "" && f.Place.Key == "" {
		return exit.Usagef("--bootstrap works only with a guardian's --key or the owner's --phrase-file")
	}
	return nil
}

// VisitAs opens the vault for a visitor, and returns the visitor's key; zero if there is none.
func VisitAs(ctx context.Context, a *cli.App, f VisitorFlags) (v *visit.Visit, key ident.PrivateKey, err error) {
	switch {
	case f.phrase != "" && f.Place.Key != "":
		return nil, key, exit.Usagef("--key cannot be used with --phrase-file")
	case f.phrase != "":
		return visitAsOwner(ctx, a, f)
	case f.Place.Key != "" || f.signs:
		g, err := GuardianKey(a, &f.Place)
		if err != nil {
			return nil, key, err
		}
		key = g.Approval
	}
	v, err = Visit(ctx, a, f.Place)
	return v, key, err
}

func visitAsOwner(ctx context.Context, a *cli.App, f VisitorFlags) (v *visit.Visit, owner ident.PrivateKey, err error) {
	kit, err := a.ReadKit(f.phrase)
	if err != nil {
		return nil, owner, err
	}
	owner = kit.Entropy.OwnerKey()
	where, err := ownersVault(a, kit, f.Place)
	if err != nil {
		return nil, owner, err
	}
	err = KitPointer(a).Find(ctx, kit, where.Bootstrap, func(addrs []string) (err error) {
		l := where
		l.Bootstrap = slices.Concat(addrs, lookup.SoundAddresses(kit.Bootstrap, addrs, l.Options))
		v, err = visit.OpenAsOwner(ctx, l, owner.Public())
		return err
	})
	if err != nil {
		return nil, owner, err
	}
	a.SetOwnStore(situation.IsOneStore(v.Charter()))
	if err := v.ReadAs(owner); err != nil {
		a.Warn("names and sizes cannot be read: %v", err)
	}
	if p, ok := profileOf(func(p local.Profile) bool { return p.Vault == v.Charter().ID() }); ok {
		HintsAbout(a, p)
	} else if len(f.Place.Bootstrap) > 0 {
		a.Hints.ReachedBy(func(r *cli.VaultReach) { r.Bootstrap = f.Place.Bootstrap[0] })
	}
	a.Hints.ReachedBy(func(r *cli.VaultReach) { r.Phrase, r.Deviceless = f.phrase, true })
	return v, owner, nil
}

// ownersVault says which vault the words are meant for: that of --vault, else the kit's, else this machine's
// that they own. Without any of these it names none, and the nodes are asked.
func ownersVault(a *cli.App, kit local.Kit, f PlaceFlags) (l lookup.Lookup, err error) {
	l = lookup.Lookup{Vault: kit.Vault, Network: cmp.Or(f.Network, kit.Network), Options: a.Options()}
	if l.Bootstrap, err = a.Addresses(f.Bootstrap); err != nil {
		return l, err
	}
	owned := func(p local.Profile) bool {
		c, err := p.FirstCharter()
		return err == nil && c.Owner == kit.Entropy.OwnerKey().Public()
	}
	if ref := typed.Plain(a.VaultRef()); ref != "" {
		if l.Vault, err = vaultNamed(a, ref, kit); err != nil {
			return l, err
		}
	}
	p, known := profileOf(func(p local.Profile) bool { return p.Vault == l.Vault || !l.Vault.Defined() && owned(p) })
	switch {
	case known && !owned(p):
		return l, fmt.Errorf("%w: they are not those of this vault", lookup.ErrWrongWords)
	case known:
		l.Vault, l.Bootstrap = p.Vault, slices.Concat(l.Bootstrap, p.Bootstrap)
	case len(l.Bootstrap)+len(kit.Bootstrap) == 0 && kit.Pointer == "":
		if _, others := profileOf(func(local.Profile) bool { return true }); others {
			return l, exit.WithHint(fmt.Errorf("%w: they own no vault on this machine", lookup.ErrWrongWords), exit.WrongPhrase,
				"check the words against the kit; for a vault that is not on this machine, add --bootstrap ADDR")
		}
		return l, exit.Usagef("--bootstrap is needed: the file names no address of a node")
	}
	return l, nil
}

// vaultNamed reads --vault: an ID, a name on this machine, or the name in the kit.
func vaultNamed(a *cli.App, ref string, kit local.Kit) (ident.CID, error) {
	if id, err := ident.ParseCID(ref); err == nil {
		return id, nil
	}
	h, err := cli.Home()
	if err != nil {
		return ident.CID{}, err
	}
	name, err := h.Find(ref)
	if errors.Is(err, local.ErrNoVault) && ref == kit.Name {
		return kit.Vault, nil
	}
	if err != nil {
		return ident.CID{}, err
	}
	p, err := h.Load(name)
	return p.Vault, err
}

// profileOf returns the first of this machine's profiles that is wanted. One that cannot be read is
// passed over: a visit needs none.
func profileOf(wanted func(local.Profile) bool) (local.Profile, bool) {
	h, err := cli.Home()
	if err != nil {
		return local.Profile{}, false
	}
	names, _ := h.Names()
	for _, name := range names {
		if p, err := h.Load(name); err == nil && wanted(p) {
			return p, true
		}
	}
	return local.Profile{}, false
}

// HintsAbout makes hints name one of this machine's vaults, where that is needed.
func HintsAbout(a *cli.App, p local.Profile) {
	if h, err := cli.Home(); err == nil {
		a.Hints.About(h, p.Name, p.Vault)
	}
}

// HintsForVisit makes hints reach a vault as this visit does.
func HintsForVisit(a *cli.App, where lookup.Lookup, f PlaceFlags) {
	if p, ok := profileOf(func(p local.Profile) bool { return p.Vault == where.Vault }); ok {
		HintsAbout(a, p)
	} else if g, err := Guarded(where.Vault.String()); err == nil {
		_, several := Guarded("")
		_, own := ownVault("")
		if several == nil && errors.Is(own, local.ErrNoVault) {
			g.Name = ""
		}
		a.Hints.ReachedBy(func(r *cli.VaultReach) { *r = cli.VaultReach{Name: g.Name, Visitor: true} })
		return
	} else {
		id := where.Vault.String()
		a.Hints.ReachedBy(func(r *cli.VaultReach) {
			*r = cli.VaultReach{Name: id, ID: id, Visitor: true, KeyFile: cmp.Or(f.Key, "FILE"), Bootstrap: cmp.Or(slices.Concat(f.Bootstrap, where.Bootstrap)...)}
		})
	}
	a.Hints.ReachedBy(func(r *cli.VaultReach) {
		if r.Key = f.Key; r.Key == "" {
			r.Phrase = "KIT"
		}
	})
}
