package ledger

import (
	"cmp"
	"fmt"

	"holdfast/internal/ident"
)

// Writer signs what is appended to a lane. It is the lane's own key, or a member that drives a
// succession in the owner's lane.
type Writer struct {
	key    ident.PrivateKey
	lane   ident.PublicKey
	signer ident.PublicKey // zero for the lane's own key
}

// LaneWriter returns the writer of a key's own lane.
func LaneWriter(key ident.PrivateKey) Writer { return Writer{key: key, lane: key.Public()} }

// DriverOf returns a member of c as a writer, by its vote key.
func DriverOf(c Charter, vote ident.PrivateKey) Writer {
	return Writer{key: vote, lane: c.Owner, signer: vote.Public()}
}

// Lane returns the lane that w appends to.
func (w Writer) Lane() ident.PublicKey { return w.lane }

// Drives reports whether w is a member.
func (w Writer) Drives() bool { return !w.signer.IsZero() }

// SignEntry signs e, and fills in its lane and signer.
func (w Writer) SignEntry(e Entry) (ident.Signed, error) {
	e.V, e.Lane, e.Signer = e.Kind.version(), w.lane, w.signer
	if err := e.validate(); err != nil {
		return ident.Signed{}, err
	}
	if e.Kind == KindHold {
		return sign(w.key, LabelEntry, e.Vault, MaxEntry, holdEntry{e, e.Hold})
	}
	return sign(w.key, LabelEntry, e.Vault, MaxEntry, e)
}

// SignAttempt signs a, and fills in its lane and signer.
func (w Writer) SignAttempt(a Attempt) (ident.Signed, error) {
	a.V, a.Lane, a.Signer = version, w.lane, w.signer
	if err := a.validate(); err != nil {
		return ident.Signed{}, err
	}
	return sign(w.key, LabelAttempt, a.Vault, MaxSmall, a)
}

// SignProposal signs p, and fills in its lane and signer.
func (w Writer) SignProposal(p Proposal) (ident.Signed, error) {
	p.V, p.Lane, p.Signer = version, w.lane, w.signer
	if err := p.validate(); err != nil {
		return ident.Signed{}, err
	}
	return sign(w.key, LabelProposal, p.Vault, MaxProposal, p)
}

// checkWriter verifies the signature of a place's writer under c. The zero charter knows no driver.
func (c Charter) checkWriter(s ident.Signed, what ident.Label, at Place, signer ident.PublicKey) error {
	if !signer.IsZero() {
		if !c.Follows() {
			return refuseDriver(what, "the vault does not follow its operators")
		}
		if err := c.checkDriver(what, at, signer); err != nil {
			return err
		}
	}
	return check(s, cmp.Or(signer, at.Lane), what, at.Vault)
}

// checkProposer holds that an entry of the members is proposed by its signer, and a driver proposes nothing else.
//
// SPEC: A driver proposes its own entry of kind mandate, or the entry to which the reports bind it.
func checkProposer(p Proposal, e Entry) error {
	if e.Kind == KindRescue && !p.Signer.IsZero() {
		return refuseDriver(LabelProposal, "only the owner proposes a rescue")
	}
	if p.Signer == e.Signer || p.Bound() == e.CID() {
		return nil
	}
	return refuseDriver(LabelProposal, "entry %s is another's, and the reports do not bind the lane to it", e.CID())
}

func refuseDriver(what ident.Label, format string, args ...any) error {
	return fmt.Errorf("%s of a member: %w: %s", what, ErrForbidden, fmt.Sprintf(format, args...))
}
