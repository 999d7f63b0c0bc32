package devices

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/replica/history"
)

// ErrEnded says that a grant which has ended was to be renewed without a new end.
var ErrEnded = errors.New("its grant has ended")

// Terms are what a renewal changes in a device's grant. What is nil stays as it is.
type Terms struct {
	Life  *time.Duration // from now on; 0 for ever
	Quota *int64         // as in NewDevice
}

// RenewDevice gives an enrolled device a new grant with the same rights, also after the old one has
// ended. The device takes it up at its next Sync.
func (reg *Registry) RenewDevice(ctx context.Context, e seal.Entropy, ref string, t Terms) (ledger.Grant, error) {
	if err := reg.bridgeOwnGrant(e); err != nil {
		return ledger.Grant{}, err
	}
	if err := reg.charters.BeginOwner(ctx, e); err != nil {
		return ledger.Grant{}, err
	}
	// An outdated view could give back rights that the owner has taken since.
	if err := reg.charters.CheckView(); err != nil {
		return ledger.Grant{}, fmt.Errorf("renew device %s: %w", ref, err)
	}
	d, err := reg.History.FindDevice(ref)
	if err != nil {
		return ledger.Grant{}, err
	}
	old, enrolled := reg.History.Grants[d.Grant.Device]
	if !enrolled {
		return ledger.Grant{}, fmt.Errorf("%w: %s is not enrolled", history.ErrNoDevice, ref)
	}
	n := NewDevice{
		Request: ledger.JoinRequest{Device: old.Device, Name: old.Name, Index: old.Index},
		Rights:  old.Rights, Quota: TotalQuota(old, reg.Charter()),
	}
	if t.Quota != nil {
		n.Quota = *t.Quota
	}
	switch {
	case t.Life != nil:
		n.Life = *t.Life
	case old.Expires != 0:
		if n.Life = ledger.Time(old.Expires).Sub(reg.Council().Now()); n.Life <= 0 {
			return ledger.Grant{}, fmt.Errorf("renew device %s: %w", old.Name, ErrEnded)
		}
	}
	invite, _, err := reg.AddDevice(ctx, e, n)
	return invite.grant, err
}

// bridge is time enough to renew a grant.
const bridge = time.Hour

// bridgeOwnGrant lets a session whose grant has ended speak to the members, as a machine does that
// joins with the words: with a newer grant that is neither enrolled nor saved.
func (reg *Registry) bridgeOwnGrant(e seal.Entropy) error {
	if err := reg.CheckWords(e); err != nil {
		return err
	}
	g, err := ledger.ReadGrant(reg.Profile.Grant)
	now := reg.Options.Now()
	if err != nil || g.ValidAt(now) == nil {
		return err
	}
	g.Issued = max(g.Issued+1, ledger.Millis(now.Add(-ledger.ClockSkew))) // before the grant that follows
	g.Expires = ledger.Millis(now.Add(bridge))
	signed, err := ledger.SignGrant(e.OwnerKey(), g)
	if err == nil {
		reg.Profile.Grant, reg.Profile.Transient = signed, true
	}
	return err
}
