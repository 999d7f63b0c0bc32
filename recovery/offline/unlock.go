package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
)

var (
	// ErrNoVault says that the disks have nothing of the vault that was named, or of any.
	ErrNoVault = errors.New("these disks hold nothing of the vault")
	// ErrNoCharter says that there are shards, but no copy of the charter, from which the keys follow.
	ErrNoCharter = errors.New("no readable copy of the vault's rules is on these disks, and nothing can be decrypted without it")
)

// unlocked is a vault and what its keys follow from.
type unlocked struct {
	vault    ident.CID
	entropy  seal.Entropy
	salt     [32]byte
	charters charters // zero if the salt comes from a damaged one
}

// unlock returns the vault that the key opens. Without an intact charter it returns every pair of a vault
// and a salt that may be right.
func unlock(ctx context.Context, cfg Config) ([]unlocked, error) {
	vaults, err := wanted(cfg)
	if err != nil {
		return nil, err
	}
	known := map[ident.CID]charters{}
	for _, id := range vaults {
		known[id] = readCharters(cfg.Disks, id, ident.Signed{})
	}
	opened, refusal := tryKey(cfg, vaults, known)
	bare := slices.DeleteFunc(slices.Clone(vaults), func(id ident.CID) bool { return !known[id].chain.IsZero() })
	var guessed []unlocked
	if len(opened) == 0 && len(bare)+len(cfg.Shares) > 0 {
		found := carve(ctx, cfg.Disks, cfg.Entropy.OwnerKey().Public())
		for _, id := range bare {
			known[id] = readCharters(cfg.Disks, id, found.first[id])
		}
		opened, refusal = tryKey(cfg, vaults, known)
		bare = slices.DeleteFunc(bare, func(id ident.CID) bool { return !known[id].chain.IsZero() })
		switch {
		case len(cfg.Shares) == 0:
			guessed = guesses(cfg.Entropy, bare, found.salts)
		case len(opened) == 0:
			opened, guessed = salvage(ctx, cfg, found.sealed, vaults, known)
		}
	}
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case len(opened) == 1:
		return opened, nil
	case len(opened) > 1:
		return nil, manyVaults(opened)
	case len(guessed) > 0:
		return guessed, nil
	}
	return nil, cmp.Or(refusal, ErrNoCharter)
}

// wanted returns the vaults on the disks that the user may mean.
func wanted(cfg Config) ([]ident.CID, error) {
	named := guardian.Shared(cfg.Shares)
	if len(cfg.Shares) > 0 {
		id, err := guardian.Agree(cfg.Shares)
		switch {
		case err != nil:
			return nil, err
		case id.Defined() && cfg.Vault.Defined() && id != cfg.Vault:
			return nil, fmt.Errorf("%w: they name %s", guardian.ErrForeign, id)
		case id.Defined() && !cfg.Vault.Defined():
			if err := guardian.Disputed(cfg.Shares, id); err != nil {
				return nil, fmt.Errorf("%w: %w", lookup.ErrManyVaults, err)
			}
			named = []ident.CID{id}
		case len(named) == 0 && !cfg.Vault.Defined() && guardian.Disputed(cfg.Shares, ident.CID{}) != nil: // some file names a vault
			return nil, fmt.Errorf("%w: the key files name different ones", lookup.ErrManyVaults)
		}
	}
	if cfg.Vault.Defined() {
		named = []ident.CID{cfg.Vault}
	}
	vaults := slices.DeleteFunc(cfg.Disks.Vaults(), func(id ident.CID) bool { return len(named) > 0 && !slices.Contains(named, id) })
	switch {
	case len(vaults) > 0:
		return vaults, nil
	case len(named) > 0:
		return nil, fmt.Errorf("%w %s", ErrNoVault, named[0])
	}
	return nil, ErrNoVault
}

// tryKey returns the vaults that the key opens, and the most telling reason why others stay closed.
func tryKey(cfg Config, vaults []ident.CID, known map[ident.CID]charters) (opened []unlocked, refusal error) {
	for _, id := range vaults {
		c := known[id]
		if c.chain.IsZero() {
			continue
		}
		e, err := secretOf(cfg, c)
		switch {
		case err == nil:
			opened = append(opened, unlocked{id, e, c.chain.First().Salt, c})
		case refusal == nil || ofAnotherVault(refusal):
			refusal = err
		}
	}
	return opened, refusal
}

func secretOf(cfg Config, c charters) (seal.Entropy, error) {
	if len(cfg.Shares) > 0 {
		return guardian.Recover(c.signed, cfg.Shares)
	}
	if cfg.Entropy.OwnerKey().Public() != c.chain.First().Owner {
		return seal.Entropy{}, fmt.Errorf("%w: they open no vault whose rules are on these disks", lookup.ErrWrongWords)
	}
	return cfg.Entropy, nil
}

func ofAnotherVault(err error) bool {
	return errors.Is(err, guardian.ErrNoSecret) || errors.Is(err, guardian.ErrForeign) || errors.Is(err, guardian.ErrWrongKey)
}

// ofAnotherCharter reports whether shares that were refused may fit a charter that these disks lack.
func ofAnotherCharter(err error) bool {
	return errors.Is(err, guardian.ErrNoSecret) || errors.Is(err, guardian.ErrOtherSplit) || errors.Is(err, guardian.ErrWrongKey)
}

func manyVaults(opened []unlocked) error {
	var ids []string
	for _, u := range opened {
		ids = append(ids, u.vault.String())
	}
	return fmt.Errorf("%w: %s", lookup.ErrManyVaults, strings.Join(ids, ", "))
}

func guesses(e seal.Entropy, vaults []ident.CID, salts [][32]byte) (all []unlocked) {
	for _, salt := range salts {
		for _, id := range vaults {
			all = append(all, unlocked{vault: id, entropy: e, salt: salt})
		}
	}
	return all
}
