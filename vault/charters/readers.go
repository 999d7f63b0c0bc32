package charters

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

var (
	errLaneBehind = fmt.Errorf("%w: no member has shown the owner's lane up to the rule set in force", poll.ErrNoQuorum)
	errReplaced   = errors.New("the grant was replaced or revoked meanwhile")
)

// EnrolSealed records a grant in the owner's lane, with the device's keys. It gives none for reading
// to a device that the lane shows without that right: its revocation would not rotate the key.
func (chg *Changer) EnrolSealed(ctx context.Context, e seal.Entropy, signed ident.Signed, g ledger.Grant) (replica.Final, error) {
	return chg.enrolWhile(ctx, e, signed, g, func() bool {
		old, enrolled := chg.History.Grants[g.Device]
		return !g.Rights.CanRead() || !enrolled || old.Rights.CanRead()
	})
}

// enrolWhile is EnrolSealed that ends with errReplaced once the grant is not wanted any more. Another entry
// may come first, so everything is judged each time: a member can pass on keys that are only proposed.
func (chg *Changer) enrolWhile(ctx context.Context, e seal.Entropy, signed ident.Signed, g ledger.Grant, wanted func() bool) (replica.Final, error) {
	final, err := chg.AppendMade(ctx, e.OwnerKey(), ledger.Entry{Kind: ledger.KindEnrol}, func() ([]byte, error) {
		switch {
		case !wanted():
			return nil, errReplaced
		case chg.History.Revoked[g.Device]:
			return nil, ledger.ErrRevoked
		case !chg.laneReachesCharter():
			return nil, errLaneBehind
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

// laneReachesCharter reports whether every revocation from before the charter in force is known here. A
// liar that answers alone can show the charter without them.
func (chg *Changer) laneReachesCharter() bool {
	links := chg.Chain().Successions()
	if len(links) == 0 {
		return true
	}
	last := links[len(links)-1].Entry.CID()
	return slices.ContainsFunc(chg.History.Lanes[chg.Charter().Owner], func(l history.Link) bool { return l.CID == last })
}

// RenewReaders enrols again, with the rights that it has, every device that reads and
// has not been given the identity in force. It leaves out one whose rights another machine changes meanwhile.
func (chg *Changer) RenewReaders(ctx context.Context, e seal.Entropy) (renewed int, err error) {
	given, err := chg.IdentitiesGiven(ctx)
	if err != nil {
		return 0, err
	}
	grants := maps.Clone(chg.History.SignedGrants)
	for _, d := range chg.History.Devices() {
		g, signed := d.Grant, grants[d.Grant.Device]
		if d.Revoked || !g.Rights.CanRead() || g.ValidAt(chg.Council().Now()) != nil || given[g.Device] >= chg.Charter().Identity {
			continue
		}
		if err := local.CheckIndex(g.Index); err != nil {
			chg.Warn("device %s cannot be given the vault's new key (%v); next: %v",
				g.Name, err, remedy.Command{"vault", "device", "revoke", g.Device.String(), "--phrase-file", "FILE"})
			continue
		}
		_, err := chg.enrolWhile(ctx, e, signed, g, func() bool {
			return !chg.History.Revoked[g.Device] && chg.History.SignedGrants[g.Device].CID() == signed.CID()
		})
		if errors.Is(err, errReplaced) {
			continue
		}
		if err != nil {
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
