package charters

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/history"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// EnrolSealed records a grant in the owner's lane, with the device's keys.
func (chg *Changer) EnrolSealed(ctx context.Context, e seal.Entropy, signed ident.Signed, g ledger.Grant) (replica.Final, error) {
	// The keys are sealed again if an interrupted rotation comes first.
	final, err := chg.AppendMade(ctx, e.OwnerKey(), ledger.Entry{Kind: ledger.KindEnrol}, func() ([]byte, error) {
		if chg.History.Revoked[g.Device] { // meanwhile, by another machine: a member could pass the keys on
			return nil, ledger.ErrRevoked
		}
		sealed, err := local.SealKeys(e, chg.Chain().Since(chg.Vault()), g.Rights, g.Index)
		if err != nil {
			return nil, err
		}
		return ledger.EnrolBody{Grant: signed, Sealed: sealed}.Encode()
	})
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
	for _, d := range chg.History.Devices() {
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
// given; one that could never read is not in the map. A device that has lost the right to read
// counts as having the identity in force at that time: an enrolment that was never certified
// may have reached it.
func (chg *Changer) IdentitiesGiven(ctx context.Context) (map[ident.PublicKey]int64, error) {
	given, reads := map[ident.PublicKey]int64{}, map[ident.PublicKey]bool{}
	for _, l := range chg.History.Lanes[chg.Charter().Owner] {
		if l.Entry.Kind != ledger.KindEnrol && l.Entry.Kind != ledger.KindRevoke {
			continue
		}
		device, mayRead, err := chg.readRightIn(ctx, l)
		if err != nil {
			return nil, err
		}
		if ch, ok := chg.Chain().At(l.Entry.Charter); ok && (mayRead || reads[device]) {
			given[device] = max(given[device], ch.Identity)
		}
		reads[device] = mayRead
	}
	return given, nil
}

// readRightIn returns the device of an enrolment or revocation, and whether it may read afterwards.
func (chg *Changer) readRightIn(ctx context.Context, l history.Link) (device ident.PublicKey, mayRead bool, err error) {
	p, err := chg.Body(ctx, l)
	if err != nil {
		return device, false, err
	}
	if l.Entry.Kind == ledger.KindRevoke {
		b, err := ledger.ParseRevokeBody(p)
		return b.Device, false, err
	}
	b, err := ledger.ParseEnrolBody(p)
	if err != nil {
		return device, false, err
	}
	g, err := ledger.VerifyGrant(b.Grant, chg.Charter().Owner, chg.Vault())
	return g.Device, g.Rights.CanRead(), err
}
