package book

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// OwnerLane is how far a holder has read an owner's lane, and what it has
// found there: who was revoked, and the newest grant of each device.
type OwnerLane struct {
	V       int64             `cbor:"v"`
	Height  int64             `cbor:"height"`
	Entry   ident.CID         `cbor:"entry,omitzero"`
	Revoked []ident.PublicKey `cbor:"revoked"`
	Grants  []DeviceGrant     `cbor:"grants,omitempty"`
	Whole   bool              `cbor:"whole,omitempty"` // grants were read too: false for a record without them
	Head    *LaneHead         `cbor:"head,omitempty"`  // nil if the highest entry cannot be taken back
}

// LaneHead is what takes back the highest entry of an OwnerLane. That entry may not be final, and
// a certificate of a higher attempt then replaces it.
type LaneHead struct {
	Attempt int64           `cbor:"attempt"`
	Prev    ident.CID       `cbor:"prev,omitzero"`
	Device  ident.PublicKey `cbor:"device,omitzero"`   // that it enrols or revokes
	Revokes bool            `cbor:"revokes,omitempty"` // Device is the last of Revoked
	Before  []DeviceGrant   `cbor:"before,omitempty"`  // the grant that Device had, if any
}

// Append takes in the next entry, certified at an attempt. Eff is zero for one that changes no device.
func (o OwnerLane) Append(e ledger.Entry, attempt int64, eff ledger.Effect) (OwnerLane, error) {
	h := &LaneHead{Attempt: attempt, Prev: e.Prev, Device: cmp.Or(eff.Revoked, eff.Grant.Device), Revokes: !eff.Revoked.IsZero()}
	o.Height, o.Entry, o.Head = e.Height, e.CID(), h
	if h.Device.IsZero() {
		return o, nil
	}
	if i := slices.IndexFunc(o.Grants, func(g DeviceGrant) bool { return g.Device == h.Device }); i >= 0 {
		h.Before = []DeviceGrant{o.Grants[i]}
	}
	return o.Apply(eff)
}

// WithoutHead returns the lane before its highest entry, or o if that cannot be taken back.
func (o OwnerLane) WithoutHead() OwnerLane {
	h := o.Head
	if h == nil {
		return o
	}
	o.Height, o.Entry, o.Head = o.Height-1, h.Prev, nil
	o.Grants = append(o.grantsBut(h.Device), h.Before...)
	if h.Revokes {
		o.Revoked = o.Revoked[:max(len(o.Revoked)-1, 0)]
	}
	return o
}

// Replaces reports whether o is newer than what is known: higher, or certified at a higher attempt.
func (o OwnerLane) Replaces(known OwnerLane) bool {
	if o.Height != known.Height {
		return o.Height > known.Height
	}
	return !known.Whole || o.Head != nil && (known.Head == nil || o.Head.Attempt > known.Head.Attempt)
}

// maxRevoked is how many revoked devices of one vault are remembered: the newest. A vault whose members
// certify whatever a stranger likes has no end of them.
const maxRevoked = 1 << 14

// Apply takes in that a device was revoked, or enrolled.
//
// SPEC: A holder stops reading the owner's lane at an enrolment beyond these 1,024.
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

// WithoutRevoked leaves out the grants of revoked devices, which a stored record may have.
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
// on the devices in it are revoked, and no others, and its grants count. If it fails, its
// newest ones count all the same, until a lane is saved that is as new.
//
// SPEC: Of a device list that it cannot save, it keeps the newest 64 revocations and grants in memory
func (b *Book) KeepOwnerLane(vault ident.CID, o OwnerLane) error {
	saved, err := o, b.saveOwnerLane(vault, o)
	if err != nil {
		var unread error
		if saved, unread = b.OwnerLane(vault); unread != nil {
			return errors.Join(err, unread)
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	unsaved, has := b.lists.unsaved[vault]
	if err != nil && (!has || o.Replaces(unsaved)) {
		unsaved, has = o.newest(), true
	}
	b.lists.forget(vault)
	if has && unsaved.Replaces(saved) {
		b.lists.unsaved[vault] = unsaved
	}
	return err
}

// maxUnsaved is small because each invented vault may have so many.
const maxUnsaved = 64

// newest returns the lane with only its last revocations and grants.
func (o OwnerLane) newest() OwnerLane {
	o.Revoked = slices.Clone(o.Revoked[max(len(o.Revoked)-maxUnsaved, 0):])
	o.Grants = slices.Clone(o.Grants[max(len(o.Grants)-maxUnsaved, 0):])
	return o
}

func (b *Book) saveOwnerLane(vault ident.CID, o OwnerLane) error {
	o.V = 1
	p, err := wire.Encode(o)
	if err == nil {
		err = b.db.Update(func(tx *bbolt.Tx) error {
			if len(p) <= smallLane && !b.Room.barred(vault) {
				return tx.Bucket(bucketOwners).Put(vault.Bytes(), p)
			}
			return b.putWithinRoom(tx, bucketOwners, vault, vault.Bytes(), p)
		})
	}
	if err != nil {
		return fmt.Errorf("keep owner's lane: %w", err)
	}
	return nil
}

// checkOwners reports whether what is known of the devices of vaults can be read.
func checkOwners(tx *bbolt.Tx) error {
	return tx.Bucket(bucketOwners).ForEach(func(k, v []byte) error {
		_, err := ident.CIDFromBytes(k)
		if errors.Join(err, wire.Decode(v, new(OwnerLane))) != nil {
			return ErrDamaged
		}
		return nil
	})
}

// DeviceGrant is what a holder remembers of a grant.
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
