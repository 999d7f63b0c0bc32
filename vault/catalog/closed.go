package catalog

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file holds the rule of what a snapshot that cannot be opened stops: itself, and
// nothing else. A device that may only add can add what nobody can open.

// Why a snapshot is closed to a machine, besides what may be wrong with its bytes.
var (
	// ErrIllSealed says that the device that made it is to blame.
	ErrIllSealed = errkind.New(errkind.Integrity, "its device encrypted it in a way that the vault's key cannot decrypt")
	// ErrOlderKeys says that another machine may open it.
	ErrOlderKeys = errkind.New(errkind.NoRight, "the vault's key was changed before it was made, and this machine does not have the new one")
	// ErrNotEnrolled says that nothing but the members' votes vouches for it.
	ErrNotEnrolled = errors.New("its device is not enrolled in the vault")
)

// Open opens a snapshot if this machine can, and says in Closed why not. It fails where
// the others would fail as well.
func (cat *Catalog) Open(ctx context.Context, l history.Link) (Snapshot, error) {
	return cat.open(ctx, l, nil)
}

// open is Open that looks among the descriptions that were verified before, and adds to them.
func (cat *Catalog) open(ctx context.Context, l history.Link, before *opened) (Snapshot, error) {
	snap := Snapshot{Link: l, Device: cat.History.DeviceName(l.Entry.Lane)}
	if len(cat.Profile.Identities) == 0 {
		snap.Closed = replica.ErrNoRight
		return snap, nil
	}
	info, err := cat.openSnapshot(ctx, l, before)
	switch {
	case err == nil:
		snap.Info, snap.Open = info, true
		snap.own = l.Entry.Lane == cat.Device()
		if c := info.Carried; c != nil && snap.own {
			if _, enrolled := cat.History.Grants[c.Lane]; enrolled {
				snap.maker = c.Lane
			}
		}
	case endsList(ctx, err):
		return snap, err
	default:
		snap.Closed = err
	}
	return snap, nil
}

// endsList reports whether an error is about this machine or the network, and not about one
// snapshot: the command ends, the device has no rights, or no member answers.
func endsList(ctx context.Context, err error) bool {
	if ctx.Err() != nil || errors.Is(err, replica.ErrNoRight) {
		return true
	}
	said := []error{ledgerrpc.ErrUnknownEntry, ledgerrpc.ErrNotFound, ledgerrpc.ErrCorrupt, ledgerrpc.ErrLied, poll.ErrFork}
	return errors.Is(err, poll.ErrNetwork) && !slices.ContainsFunc(said, func(e error) bool { return errors.Is(err, e) })
}

// openSnapshot opens and verifies the sealed snapshot of an entry: it must be signed
// by the lane that the entry belongs to, and that lane's device must be enrolled.
func (cat *Catalog) openSnapshot(ctx context.Context, l history.Link, before *opened) (snapshot.Snapshot, error) {
	if _, enrolled := cat.History.Grants[l.Entry.Lane]; !enrolled {
		return snapshot.Snapshot{}, ErrNotEnrolled
	}
	if p, ok := before.get(l.CID); ok {
		return snapshot.ParseSnapshot(p)
	}
	b, err := segments.SnapshotBody(ctx, cat.Replica, l)
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	return cat.unseal(l, b.Sealed, before)
}

func (cat *Catalog) unseal(l history.Link, sealed []byte, verified *opened) (snapshot.Snapshot, error) {
	signed, err := Unseal(sealed, cat.Profile.Identities)
	switch {
	case errors.Is(err, seal.ErrSealed):
		return snapshot.Snapshot{}, cat.whyNot(l)
	case err != nil:
		return snapshot.Snapshot{}, err
	}
	info, err := snapshot.VerifySnapshot(signed, l.Entry.Lane, cat.Vault())
	if err == nil {
		verified.add(l.CID, signed.Object)
	}
	return info, err
}

// whyNot says whose fault it is that no key of this machine opens a snapshot.
func (cat *Catalog) whyNot(l history.Link) error {
	ch, ok := cat.Chain().At(l.Entry.Charter)
	if ok && slices.ContainsFunc(cat.Profile.Identities, func(id seal.Identity) bool { return id.Recipient().String() == ch.Recipient }) {
		return ErrIllSealed
	}
	return ErrOlderKeys
}
