package ledger

import (
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// MaxHoldTargets is how many snapshots one hold names. They fit into MaxEntry.
const MaxHoldTargets = 64

// Hold keeps snapshots until a date: from automatic expiry, and if it is strict from every release. It
// stands in the entry itself, so a reader needs no body. Nothing shortens or ends a hold.
type Hold struct {
	Targets []ident.CID `cbor:"targets"` // snapshot entries, sorted
	Until   int64       `cbor:"until"`   // ms
	Strict  bool        `cbor:"strict,omitempty"`
}

// holdEntry is the encoded form of an entry of kind hold. In other entries the key is unknown, as it
// is to earlier programs, which may have certified them with any value there.
type holdEntry struct {
	Entry
	Hold Hold `cbor:"hold"`
}

type holdBody struct {
	V int64 `cbor:"v"`
}

// HoldBody returns the body of every entry of kind hold.
func HoldBody() []byte { return wire.MustEncode(holdBody{V: version}) }

func (h Hold) validate() error {
	if len(h.Targets) < 1 || len(h.Targets) > MaxHoldTargets || !validNames(h.Targets) || !validTime(h.Until) {
		return invalid(LabelEntry, "targets or date of a hold")
	}
	return nil
}

// Kept is what the holds of one snapshot add up to. The zero value is a snapshot without holds.
type Kept struct {
	Until       int64 // ms, the end of the longest hold
	StrictUntil int64 // ms, the end of the longest strict one
}

// With adds a hold.
func (k Kept) With(h Hold) Kept {
	k.Until = max(k.Until, h.Until)
	if h.Strict {
		k.StrictUntil = max(k.StrictUntil, h.Until)
	}
	return k
}

// Against returns until when the holds stop a request of a kind.
//
// SPEC: A hold stops requests of kind expiry before its until, and a strict one also those of kind release.
func (k Kept) Against(kind RequestKind) time.Time {
	if kind == RequestExpiry {
		return Time(k.Until)
	}
	return Time(k.StrictUntil)
}

// HoldView is a View that can judge holds.
type HoldView interface {
	// SnapshotLane returns the lane of a certified snapshot; false for any other entry.
	SnapshotLane(entry ident.CID) (ident.PublicKey, bool)
	// Releasing reports whether this member has consented to a release of a snapshot, or holds the
	// certificate of one, that is not undone.
	Releasing(snapshot ident.CID) bool
}

// readHold checks what can be known of a hold without a member's view.
//
// SPEC: Entries of kind hold need a charter of version 2.
func readHold(ch Charter, body []byte) error {
	if !ch.Upgraded() {
		return fmt.Errorf("%w: holds need version 2 of the rules", ErrKind)
	}
	return parse(labelBody, body, MaxSmall, new(holdBody))
}

// CheckHoldDate decides whether a charter allows a new hold at a time.
//
// SPEC: A strict hold ends at most strict seconds ahead of the member's clock
func CheckHoldDate(ch Charter, h Hold, now time.Time) error {
	if h.Strict && (ch.StrictHolds == 0 || Time(h.Until).After(now.Add(seconds(ch.StrictHolds)+ClockSkew))) {
		return fmt.Errorf("%w: the rules allow strict holds of at most %d days", ErrSetting, ch.StrictHolds/(24*3600))
	}
	return nil
}

// checkHold decides about the vote for a hold. One that was certified before is not judged again: a
// quorum has voted for it, and none of them consents while it may come again.
func checkHold(v View, p Proposal, e Entry, now time.Time) error {
	if p.bound == e.CID() {
		return nil
	}
	holds, ok := v.(HoldView)
	if !ok {
		return fmt.Errorf("%w: this member keeps no holds", ErrKind)
	}
	if err := CheckHoldDate(v.Charter(), e.Hold, now); err != nil {
		return err
	}
	grant, _, _ := v.Grant(e.Lane)
	for _, target := range e.Hold.Targets {
		switch lane, certified := holds.SnapshotLane(target); {
		case !certified:
			return fmt.Errorf("%w: snapshot %.8s is not certified here", ErrBehind, target.Hex())
		// SPEC: An append or gateway device holds only snapshots of its own lane (10).
		case lane != e.Lane && grant.Rights != Full:
			return fmt.Errorf("%w: only a full device can hold snapshot %.8s of another device", ErrForbidden, target.Hex())
		// SPEC: After consenting, or storing the certificate, a member MUST NOT vote for a hold of one of the
		// request's targets (65), unless the hold is bound or the release is undone.
		case holds.Releasing(target):
			return fmt.Errorf("%w: %.8s", ErrReleasing, target.Hex())
		}
	}
	return nil
}
