//go:build slow

package offsite

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/offsite/remote"
	"holdfast/vault/segments"
)

// HealAfter calls a function between the plan and the healing.
func HealAfter(ctx context.Context, c Config, from remote.Store, between func()) (healed int, _ error) {
	source := &vaultSource{config: c}
	defer source.close()
	p, err := source.Plan(ctx)
	if err != nil {
		return 0, err
	}
	between()
	h := &healer{session: source.session, copy: &copiedRows{store: from, vault: c.Profile.Vault}}
	_, err = h.heal(ctx, p, false)
	return h.found.Healed, err
}

// Unlisted counts the segments that a large vault's run would ask for by name.
func Unlisted(ctx context.Context, c Config) (int, error) {
	source := &vaultSource{config: c}
	defer source.close()
	p, err := source.Plan(ctx)
	if err != nil {
		return 0, err
	}
	m, err := segments.Custody(ctx, source.session.Replica)
	if err != nil {
		return 0, err
	}
	var ids []ident.CID
	for _, s := range p.Segments {
		ids = append(ids, s.ID)
	}
	return len(newShelves(source.session, m).unlisted(ctx, ids)), nil
}
