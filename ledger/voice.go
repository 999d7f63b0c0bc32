package ledger

import (
	"fmt"
	"time"

	"holdfast/internal/ident"
)

// GrantView is what is known of a vault's devices.
type GrantView interface {
	// Charter returns the charter in force.
	Charter() Charter
	// Grant is View's.
	Grant(device ident.PublicKey) (g Grant, enrolled, revoked bool)
}

// CheckAsker decides whether a key may make a request.
//
// SPEC: The owner may request anything; a full device may request expiry, and release if the
// charter has guardians.
func CheckAsker(v GrantView, r Request, now time.Time) error {
	ch := v.Charter()
	switch {
	case r.By == ch.Owner:
		return nil
	case r.Kind == RequestCharter:
		return fmt.Errorf("%w: only the owner can request a change of the rules", ErrForbidden)
	case len(ch.Guardians) == 0 && r.Kind != RequestExpiry:
		return fmt.Errorf("%w: without guardians only the owner can make a request", ErrForbidden)
	}
	if g, enrolled, revoked := v.Grant(r.By); enrolled && !revoked && g.Rights == Gateway {
		return checkGateway(v, r, g, now)
	}
	return checkFull(v, r.By, now)
}

// checkGateway decides about a gateway's request. A target that is not certified yet keeps a request from
// passing, and makes it void if it turns out to be of another lane. Only members, whose view is a HoldView,
// judge the targets.
//
// SPEC: A gateway device may request only expiry, and only of its own lane.
func checkGateway(v GrantView, r Request, g Grant, now time.Time) error {
	if r.Kind != RequestExpiry {
		return fmt.Errorf("%w: a gateway can request only automatic expiry", ErrForbidden)
	}
	if lanes, ok := v.(HoldView); ok {
		for _, target := range r.Targets {
			if lane, certified := lanes.SnapshotLane(target); certified && lane != r.By {
				return fmt.Errorf("%w: a gateway cannot expire snapshot %.8s of another device", ErrForbidden, target.Hex())
			}
		}
	}
	return g.ValidAt(now)
}

// CheckVoice decides whether a key has a say about any request: guardians have, and
// where there are none the owner and devices with full rights may veto. CheckVetoer has the exception.
func CheckVoice(v GrantView, stance Stance, key ident.PublicKey, now time.Time) error {
	ch := v.Charter()
	if _, ok := ch.Guardian(key); ok {
		return nil
	}
	switch {
	case stance != Veto || len(ch.Guardians) > 0:
		return fmt.Errorf("%w: %s is not a guardian", ErrForbidden, key)
	case key == ch.Owner:
		return nil
	}
	return checkFull(v, key, now)
}

// OwnerVetoes reports whether the owner has a veto of a request under a charter. Beside guardians it gives a
// thief of the words nothing new: he could undo the deletion anyway.
//
// SPEC: Under a charter of version 2, the owner's veto also counts against every release and expiry.
func (r Request) OwnerVetoes(ch Charter) bool {
	return len(ch.Guardians) == 0 || ch.Upgraded() && r.Kind != RequestCharter
}

// CheckVoice is the function of that name for one request, of which the owner may have a veto too.
func (r Request) CheckVoice(v GrantView, stance Stance, key ident.PublicKey, now time.Time) error {
	if ch := v.Charter(); stance == Veto && key == ch.Owner && r.OwnerVetoes(ch) {
		return nil
	}
	return CheckVoice(v, stance, key, now)
}

// CheckUndoer decides whether a key may ask for a release to be taken back: the
// owner, guardians, and devices with full rights.
func CheckUndoer(v GrantView, key ident.PublicKey, now time.Time) error {
	ch := v.Charter()
	if _, ok := ch.Guardian(key); ok || key == ch.Owner {
		return nil
	}
	return checkFull(v, key, now)
}

func checkFull(v GrantView, key ident.PublicKey, now time.Time) error {
	g, enrolled, revoked := v.Grant(key)
	switch {
	case !enrolled || revoked:
		return fmt.Errorf("%w: %s is not a device of the vault", ErrForbidden, key)
	case g.Rights != Full:
		return fmt.Errorf("%w: device %s has rights %s", ErrForbidden, key, g.Rights)
	}
	return g.ValidAt(now)
}
