package devices

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// ErrUnnamed says that shares do not tell which vault they belong to.
var ErrUnnamed = errkind.New(errkind.Invalid, "no vault ID was given")

// Recovery is what guardians bring to an empty machine.
type Recovery struct {
	lookup.Lookup // Vault may be zero if a share names it
	Contributions []guardian.Contribution
}

// Kit opens the vault's root secret with what the guardians have brought, and returns
// it as the kit that the owner had. What can be said about the shares without a
// network is said before one is asked.
func (r Recovery) Kit(ctx context.Context) (local.Kit, error) {
	named, err := guardian.Agree(r.Contributions)
	if err != nil {
		return local.Kit{}, err
	}
	if shared := guardian.Shared(r.Contributions); !r.Vault.Defined() && !named.Defined() && len(shared) > 0 {
		if named = shared[0]; len(shared) > 1 {
			return local.Kit{}, fmt.Errorf("%w: the key files name %s", lookup.ErrManyVaults, idList(shared))
		}
	}
	retyped := !r.Vault.Defined() && !named.Defined()
	if retyped {
		named = guardian.Retyped(r.Contributions)
	}
	switch {
	case !r.Vault.Defined() && !named.Defined():
		return local.Kit{}, ErrUnnamed
	case !r.Vault.Defined():
		if err := guardian.Disputed(r.Contributions, named); err != nil {
			return local.Kit{}, fmt.Errorf("%w: %w", lookup.ErrManyVaults, err)
		}
		r.Vault = named
	case named.Defined() && named != r.Vault:
		return local.Kit{}, fmt.Errorf("%w: they name %s", guardian.ErrForeign, named)
	}
	known := guardian.Known(r.Contributions, r.Vault)
	r.Bootstrap = append(r.Bootstrap, lookup.SoundAddresses(known.Bootstrap, r.Bootstrap, r.Options)...)
	r.Network = cmp.Or(r.Network, known.Network)
	charters, err := r.Charters(ctx)
	if retyped && errors.Is(err, local.ErrNoVault) {
		return local.Kit{}, fmt.Errorf("%w except %s, which was not found: compare it with the paper", ErrUnnamed, named)
	}
	if err != nil {
		return local.Kit{}, fmt.Errorf("find vault: %w", err)
	}
	e, err := guardian.Recover(charters, r.Contributions)
	if err != nil {
		return local.Kit{}, err
	}
	return local.Kit{Entropy: e, Vault: r.Vault, Network: charters[0].Network, Bootstrap: r.Bootstrap}, nil
}

// idList joins IDs for a message.
func idList(ids []ident.CID) string {
	var out []string
	for _, id := range ids {
		out = append(out, id.String())
	}
	return strings.Join(out, ", ")
}

// OwnShare is what a guardian finds in a vault's charters.
type OwnShare struct {
	File    guardian.ShareFile
	Charter ledger.Charter // with the envelope
	Newest  ledger.Charter // another one if it has no envelope for this guardian
}

// ShareOf takes a guardian's share out of the newest charter that has an envelope
// for the key, as a file that names the vault and addresses of its members. The
// error is guardian.ErrWrongKey if there is none.
func ShareOf(ctx context.Context, l lookup.Lookup, key guardian.Key) (_ OwnShare, err error) {
	f, nodes, err := l.Connect(ctx)
	if err != nil {
		return OwnShare{}, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	charters, err := f.Charters(ctx, l.Vault, nodes)
	if err != nil {
		return OwnShare{}, fmt.Errorf("find vault: %w", err)
	}
	own := OwnShare{Newest: charters[len(charters)-1]}
	for i := len(charters) - 1; ; i-- {
		own.Charter = charters[i]
		share, err := key.Open(own.Charter)
		if err == nil {
			addrs := lookup.KitAddrs(own.Newest, nodes, l.Bootstrap)
			own.File = guardian.ShareFile{Share: share, Vault: l.Vault, Network: own.Newest.Network, Bootstrap: addrs}
			return own, nil
		}
		if i == 0 || !errors.Is(err, guardian.ErrWrongKey) && !errors.Is(err, guardian.ErrNoSecret) {
			return OwnShare{}, err
		}
	}
}
