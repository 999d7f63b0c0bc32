package book

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// OwnerLane is how far a holder that is no member has read an owner's lane, and what it has
// found there: who was revoked, and the newest grant of each device.
type OwnerLane struct {
	V       int64             `cbor:"v"`
	Height  int64             `cbor:"height"`
	Entry   ident.CID         `cbor:"entry,omitzero"`
	Revoked []ident.PublicKey `cbor:"revoked"`
	Grants  []DeviceGrant     `cbor:"grants,omitempty"`
	Whole   bool              `cbor:"whole,omitempty"` // grants were read too: false for what an earlier version has kept
}

// maxRevoked is how many revoked devices of one vault are remembered: the newest. A vault whose members
// certify whatever a stranger likes has no end of them.
const maxRevoked = 1 << 14

// Apply takes in that a device was revoked, or enrolled.
//
// SPEC: no more than 1,024 devices of a vault are enrolled and not revoked: where members have let in more,
// the lane is read no further
func (o OwnerLane) Apply(eff ledger.Effect) (OwnerLane, error) {
	if gone := eff.Revoked; !gone.IsZero() {
		o.Revoked = append(slices.Clone(o.Revoked[max(len(o.Revoked)-maxRevoked+1, 0):]), gone)
		o.Grants = o.grantsBut(gone)
		return o, nil
	}
	if slices.Contains(o.Revoked, eff.Grant.Device) {
		return o, nil
	}
	if o.Grants = o.grantsBut(eff.Grant.Device); len(o.Grants) >= member.MaxDevices {
		return o, fmt.Errorf("%w: %d devices", member.ErrFull, len(o.Grants))
	}
	o.Grants = append(o.Grants, SummarizeGrant(eff.Grant))
	return o, nil
}

// WithoutRevoked leaves out the grants of revoked devices, which earlier versions have kept.
func (o OwnerLane) WithoutRevoked() OwnerLane {
	o.Grants = o.grantsBut(o.Revoked...)
	return o
}

func (o OwnerLane) grantsBut(devices ...ident.PublicKey) []DeviceGrant {
	out := make(map[ident.PublicKey]bool, len(devices))
	for _, d := range devices {
		out[d] = true
	}
	return slices.DeleteFunc(slices.Clone(o.Grants), func(g DeviceGrant) bool { return out[g.Device] })
}

// Revoked reports whether a device was revoked, as far as the book knows.
func (b *Book) Revoked(vault ident.CID, device ident.PublicKey) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.gone[Account{vault, device}]
}

// Grant returns the newest grant of a device, as far as the book knows.
func (b *Book) Grant(vault ident.CID, device ident.PublicKey) (DeviceGrant, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	g, ok := b.grants[Account{vault, device}]
	return g, ok
}

// OwnerLane returns how far a vault's owner's lane was read; nothing at first.
func (b *Book) OwnerLane(vault ident.CID) (o OwnerLane, err error) {
	err = b.db.View(func(tx *bbolt.Tx) error {
		if v := tx.Bucket(bucketOwners).Get(vault.Bytes()); v != nil {
			return wire.Decode(v, &o)
		}
		return nil
	})
	return o, err
}

// KeepOwnerLane remembers, durably, how far a vault's owner's lane was read. From then
// on the devices in it are revoked, and no others, and its grants count.
func (b *Book) KeepOwnerLane(vault ident.CID, o OwnerLane) error {
	o.V = 1
	p, err := wire.Encode(o)
	if err == nil {
		err = b.db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(bucketOwners).Put(vault.Bytes(), p) })
	}
	if err != nil {
		return fmt.Errorf("keep owner's lane: %w", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.unlearn(func(of ident.CID) bool { return of == vault })
	b.learn(vault, o)
	return nil
}

// unlearn forgets the devices of vaults. The caller holds the lock.
func (b *Book) unlearn(of func(vault ident.CID) bool) {
	maps.DeleteFunc(b.gone, func(a Account, _ bool) bool { return of(a.Vault) })
	maps.DeleteFunc(b.grants, func(a Account, _ DeviceGrant) bool { return of(a.Vault) })
}

// learn takes in what an owner's lane says of devices. The caller holds the lock.
func (b *Book) learn(vault ident.CID, o OwnerLane) {
	for _, device := range o.Revoked {
		b.gone[Account{vault, device}] = true
	}
	for _, g := range o.Grants {
		b.grants[Account{vault, g.Device}] = g
	}
}

// loadOwners reads what is known of the devices of vaults.
func (b *Book) loadOwners(tx *bbolt.Tx) error {
	b.gone, b.grants = map[Account]bool{}, map[Account]DeviceGrant{}
	return tx.Bucket(bucketOwners).ForEach(func(k, v []byte) error {
		vault, err := ident.CIDFromBytes(bytes.Clone(k))
		var o OwnerLane
		if err := errors.Join(err, wire.Decode(v, &o)); err != nil {
			return ErrDamaged
		}
		b.learn(vault, o)
		return nil
	})
}

// DeviceGrant is what a holder that is no member remembers of a grant.
type DeviceGrant struct {
	Device  ident.PublicKey `cbor:"device"`
	Rights  ledger.Rights   `cbor:"rights"`
	Quota   int64           `cbor:"quota,omitempty"`
	Issued  int64           `cbor:"issued"`
	Expires int64           `cbor:"expires,omitempty"`
}

// SummarizeGrant returns the part of a grant that the book keeps.
func SummarizeGrant(g ledger.Grant) DeviceGrant {
	return DeviceGrant{g.Device, g.Rights, g.Quota, g.Issued, g.Expires}
}
