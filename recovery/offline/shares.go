package offline

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault/guardian"
)

// This file opens a vault with shares where no charter that names their guardians is intact.

// ErrRivalSecrets says that guardians' key files open several root secrets, and no charter says which is the vault's.
var ErrRivalSecrets = errors.New("the vault's first rules are lost, and the guardians' key files open more than one secret on these disks: one of them is forged")

// salvage is unlock with the secret and the envelopes that are left of damaged charters.
func salvage(ctx context.Context, cfg Config, sealed [][]byte, vaults []ident.CID, known map[ident.CID]charters) (opened, guessed []unlocked) {
	secrets, complete := guardian.Salvage(ctx, sealed, cfg.Shares)
	var bare []ident.CID
	for _, id := range vaults {
		c := known[id]
		if c.chain.IsZero() {
			bare = append(bare, id)
		} else if i := slices.IndexFunc(secrets, func(s guardian.Salvaged) bool { return s.Entropy.OwnerKey().Public() == c.chain.First().Owner }); i >= 0 {
			opened = append(opened, unlocked{id, secrets[i].Entropy, c.chain.First().Salt, c})
		}
	}
	// A disk that brings too much to try could hide the true secret behind its own.
	if len(opened) > 0 || len(bare) == 0 || !complete && cfg.onlyKeyFiles() {
		return opened, nil
	}
	for _, s := range secrets {
		if len(s.Salts) == 0 {
			s.Salts = carve(ctx, cfg.Disks, s.Entropy.OwnerKey().Public()).salts
		}
		guessed = append(guessed, guesses(s.Entropy, bare, s.Salts)...)
	}
	return nil, guessed
}

// onlyKeyFiles reports whether all that opens the vault comes from the disks.
func (cfg Config) onlyKeyFiles() bool {
	return len(cfg.Shares) > 0 && !slices.ContainsFunc(cfg.Shares, func(c guardian.Contribution) bool { return !c.HasKey() })
}

// unrivalled fails if another guess, with another owner, has a device in the same vault.
func (v *Vault) unrivalled(ctx context.Context, all []unlocked) error {
	for _, u := range all {
		if u.vault != v.ID || u.entropy.OwnerKey().Public() == v.owner {
			continue
		}
		rival, err := load(ctx, v.cfg, u)
		if err != nil {
			return err
		}
		if rival.Close(); len(rival.devices) > 0 {
			return ErrRivalSecrets
		}
	}
	return nil
}
