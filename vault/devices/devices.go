package devices

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/lookup"
)

// Registry enrols and revokes a vault's devices.
type Registry struct {
	*replica.Replica
	holders  *holders.Selector
	requests *requests.Desk
	charters *charters.Changer
}

// New returns the Registry of an open vault.
func New(rep *replica.Replica, h *holders.Selector, r *requests.Desk, c *charters.Changer) *Registry {
	return &Registry{Replica: rep, holders: h, requests: r, charters: c}
}

// NewDevice is what the owner lets a machine do that has asked.
type NewDevice struct {
	Request ledger.JoinRequest
	Rights  ledger.Rights
	Quota   int64         // bytes of shards, on all operators together; 0 for no limit, or UsualQuota
	Life    time.Duration // 0 for ever
}

// AddDevice enrols a machine that has asked: it records its grant in the owner's lane,
// with the keys that go with the rights sealed to it. The invitation that it returns
// is what the machine needs besides. To add a device again replaces what it may do.
func (reg *Registry) AddDevice(ctx context.Context, e seal.Entropy, n NewDevice) (Invite, replica.Final, error) {
	if err := reg.charters.BeginOwner(ctx, e); err != nil {
		return Invite{}, replica.Final{}, err
	}
	if reg.History.Revoked[n.Request.Device] {
		return Invite{}, replica.Final{}, fmt.Errorf("add device %s: %w and cannot come back under the same key", n.Request.Name, ledger.ErrRevoked)
	}
	if former := reg.History.Grants[n.Request.Device]; n.Quota == UsualQuota && former.Rights == ledger.Gateway && n.Rights == ledger.Gateway {
		n.Quota = TotalQuota(former, reg.Charter()) // it is no new gateway
	}
	quota := nodeQuota(ctx, reg.Replica, n.Rights, n.Quota)
	now := reg.Council().Now() // a liar that has answered alone must not set when the grant ends
	g := ledger.Grant{
		Vault: reg.Vault(), Device: n.Request.Device, Name: local.ShortName(n.Request.Name), Rights: n.Rights,
		Quota: quota, Index: n.Request.Index,
		// Of two grants the one that was issued later counts, whatever this machine's clock says.
		Issued: max(ledger.Millis(now), reg.History.Grants[n.Request.Device].Issued+1),
	}
	if n.Life > 0 {
		g.Expires = ledger.Millis(now.Add(n.Life))
	}
	signed, err := ledger.SignGrant(e.OwnerKey(), g)
	if err == nil {
		err = errors.Join(local.CheckIndex(g.Index), checkRights(reg.Charter(), g.Rights))
	}
	if err != nil {
		return Invite{}, replica.Final{}, fmt.Errorf("add device: %w", err)
	}
	old, enrolled := reg.History.Grants[g.Device]
	if enrolled && (old.Rights != ledger.Full || old.Expires != 0 || g.Rights != ledger.Full) { // members then void its requests
		if err := reg.charters.AnnounceVoiding(ctx, func(k requests.Case) bool { return k.Request.By == g.Device }); err != nil {
			return Invite{}, replica.Final{}, fmt.Errorf("add device: %w", err)
		}
	}
	// A member can pass on the keys of an entry that is never certified. The right to read is
	// recorded first, so that a later revocation of this device rotates the key in any case.
	// Too few members may be hiding that it is enrolled without that right.
	if g.Rights.CanRead() && (enrolled && !old.Rights.CanRead() || reg.charters.CheckView() != nil) {
		if _, err := Enrol(ctx, reg.Replica, e.OwnerKey(), signed); err != nil {
			return Invite{}, replica.Final{}, fmt.Errorf("add device: %w", err)
		}
	}
	final, err := reg.charters.EnrolSealed(ctx, e, signed, g)
	if err != nil {
		return Invite{}, replica.Final{}, fmt.Errorf("add device: %w", err)
	}
	i := Invite{V: inviteVersion, Name: reg.Profile.Name, Charter: reg.Profile.Charter, Grant: signed, charter: reg.Charter(), grant: g}
	i.Bootstrap = lookup.KitAddrs(reg.Charter(), reg.Host.Known(), reg.Profile.Bootstrap)
	return i, final, nil
}

// ErrNoGateways says that the vault's charter is of version 1.
var ErrNoGateways = errkind.New(errkind.Forbidden, "the right gateway needs a vault of version 2")

// checkRights refuses a right that the members would refuse under a charter.
func checkRights(ch ledger.Charter, r ledger.Rights) error {
	if r.ValidUnder(ch) != nil {
		return ErrNoGateways
	}
	return nil
}

// quotaOfNode is what each node takes at most, so that all operators together take
// the quota: a node knows only what it has itself.
func quotaOfNode(total int64, c ledger.Charter) int64 {
	n := int64(max(c.Operators(), 1))
	return (total + n - 1) / n
}

// Revoked is what came of a revocation.
type Revoked struct {
	Device  history.Device
	Final   replica.Final // of the entry; zero if it was there before
	Rotated bool          // new data goes to a recipient that the device cannot open

	// What the device has left unfinished holds segments back until the next charter.
	Closed     bool         // that charter is in force
	Unfinished []Unfinished // it is not, and Why says for what reason
	Why        error
}

// ErrNotRotated says that a reader was revoked, and that what is added from now on can
// still be opened with what it has, or not by all other readers. The same call goes on.
var ErrNotRotated = errkind.New(errkind.Network, "the device is revoked, but the vault's encryption key has not been changed yet, or has not reached all devices that read")

// RevokeDevice takes a device's rights, for ever. When it returns, a quorum knows; a
// member that is away learns of it when it is back. If the device was ever given the
// identity in force, new data goes to the vault's next one, and the readers that are left are
// given that. What the device has left unfinished is brought to an end, so that it holds no
// segment back for ever.
func (reg *Registry) RevokeDevice(ctx context.Context, e seal.Entropy, ref string) (Revoked, error) {
	if err := reg.charters.BeginOwner(ctx, e); err != nil {
		return Revoked{}, err
	}
	d, err := reg.FindDevice(ref)
	if err != nil {
		return Revoked{}, err
	}
	if err := reg.charters.CheckView(); err != nil && d.Revoked { // a newer device may have its name
		return Revoked{}, fmt.Errorf("revoke device %s: %w", d.Grant.Name, err)
	}
	r := Revoked{Device: d}
	if !d.Revoked {
		if err := reg.checkNoNamesake(ctx, ref, d); err != nil {
			return Revoked{}, fmt.Errorf("revoke device %s: %w", d.Grant.Name, err)
		}
		// Its own requests end with its rights, and all others with the new key that follows a reader.
		voids := func(k requests.Case) bool { return k.Request.By == d.Grant.Device || d.Grant.Rights.CanRead() }
		if err := reg.charters.AnnounceVoiding(ctx, voids); err != nil {
			return Revoked{}, fmt.Errorf("revoke device %s: %w", d.Grant.Name, err)
		}
		r.Final, err = reg.revoke(ctx, e, ref, d.Grant.Device)
		// A change that was interrupted, whoever made it, must not keep a device in.
		if errors.Is(err, ledger.ErrFrozen) {
			if _, err = reg.charters.Change(ctx, e, charters.Change{Thaw: true}); err == nil {
				r.Final, err = reg.revoke(ctx, e, ref, d.Grant.Device)
			}
		}
		if err != nil {
			return Revoked{}, fmt.Errorf("revoke device %s: %w", d.Grant.Name, err)
		}
	}
	did := !d.Revoked
	could, rotated, err := reg.rotateAfter(ctx, e, d.Grant.Device)
	if err != nil {
		return r, fmt.Errorf("revoke device %s: %w: %w", d.Grant.Name, ErrNotRotated, err)
	}
	r.Rotated, did = could, did || rotated
	r.Closed, r.Unfinished, r.Why = reg.closeLane(ctx, e, d.Grant.Device)
	if !reg.History.Revoked[d.Grant.Device] { // the revocation was certified, and never became final
		return Revoked{}, fmt.Errorf("revoke device %s: it is not revoked, run the command again: %w", d.Grant.Name, replica.ErrOvertaken)
	}
	if !did && !r.Closed && len(r.Unfinished) == 0 {
		return Revoked{}, fmt.Errorf("revoke device %s: %w before", d.Grant.Name, ledger.ErrRevoked)
	}
	return r, nil
}

// revoke records a revocation in the owner's lane. An entry that comes first may show that ref names
// another device too.
func (reg *Registry) revoke(ctx context.Context, e seal.Entropy, ref string, device ident.PublicKey) (replica.Final, error) {
	final, err := reg.AppendMade(ctx, e.OwnerKey(), ledger.Entry{Kind: ledger.KindRevoke}, func() ([]byte, error) {
		d, err := reg.History.FindDevice(ref)
		if errors.Is(err, history.ErrManyDevices) || err == nil && d.Grant.Device != device {
			return nil, fmt.Errorf("%w: %s", history.ErrManyDevices, ref)
		}
		return ledger.RevokeBody{Device: device}.Encode()
	})
	reg.Flush()
	return final, err
}

// Enrol records a grant in the owner's lane.
func Enrol(ctx context.Context, rep *replica.Replica, owner ident.PrivateKey, grant ident.Signed) (replica.Final, error) {
	if _, err := rep.Sync(ctx); err != nil {
		return replica.Final{}, err
	}
	if err := rep.ResumeLane(ctx, owner); err != nil {
		return replica.Final{}, err
	}
	body, err := ledger.EnrolBody{Grant: grant}.Encode()
	if err != nil {
		return replica.Final{}, err
	}
	return rep.Append(ctx, owner, ledger.Entry{Kind: ledger.KindEnrol}, body)
}
