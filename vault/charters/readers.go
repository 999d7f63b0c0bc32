package charters

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// EnrolSealed records a grant in the owner's lane, with the device's keys.
func (chg *Changer) EnrolSealed(ctx context.Context, e seal.Entropy, signed ident.Signed, g ledger.Grant) (replica.Final, error) {
	sealed, err := local.SealKeys(e, chg.Charter(), g.Rights, g.Index)
	if err != nil {
		return replica.Final{}, err
	}
	body, err := ledger.EnrolBody{Grant: signed, Sealed: sealed}.Encode()
	if err != nil {
		return replica.Final{}, err
	}
	final, err := chg.Append(ctx, e.OwnerKey(), ledger.Entry{Kind: ledger.KindEnrol}, body)
	chg.Flush()
	return final, err
}

// RenewReaders enrols again, with the rights that it has, every device that reads and
// has not been given the identity in force.
func (chg *Changer) RenewReaders(ctx context.Context, e seal.Entropy) (renewed int, err error) {
	given, err := chg.IdentitiesGiven(ctx)
	if err != nil {
		return 0, err
	}
	for _, d := range chg.Devices() {
		g := d.Grant
		if d.Revoked || !g.Rights.CanRead() || g.ValidAt(chg.Options.Now()) != nil || given[g.Device] >= chg.Charter().Identity {
			continue
		}
		if _, err := chg.EnrolSealed(ctx, e, chg.History.SignedGrants[g.Device], g); err != nil {
			return renewed, fmt.Errorf("give device %s the vault's new identity: %w", g.Name, err)
		}
		renewed++
	}
	return renewed, nil
}

// IdentitiesGiven returns the number of the newest vault identity that each device was ever
// given. A device that was made one that may only add has kept what it had; one that could
// never read is not in the map.
func (chg *Changer) IdentitiesGiven(ctx context.Context) (map[ident.PublicKey]int64, error) {
	given := map[ident.PublicKey]int64{}
	for _, l := range chg.History.Lanes[chg.Charter().Owner] {
		if l.Entry.Kind != ledger.KindEnrol {
			continue
		}
		p, err := chg.Body(ctx, l)
		if err != nil {
			return nil, err
		}
		b, err := ledger.ParseEnrolBody(p)
		if err != nil {
			return nil, err
		}
		g, err := ledger.VerifyGrant(b.Grant, chg.Charter().Owner, chg.Vault())
		if err != nil {
			return nil, err
		}
		if ch, ok := chg.Chain().At(l.Entry.Charter); ok && g.Rights.CanRead() {
			given[g.Device] = max(given[g.Device], ch.Identity)
		}
	}
	return given, nil
}
