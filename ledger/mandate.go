package ledger

import (
	"bytes"
	"fmt"
	"time"

	"holdfast/internal/ident"
)

// MandateLife is how long members freeze for a mandate.
const MandateLife = 24 * time.Hour

// Mandate is what stands for the owner's signature in a charter that the members have made. The zero
// value is none.
type Mandate struct {
	Step         Step            `cbor:"step"`
	Driver       ident.PublicKey `cbor:"driver,omitzero"`        // the operator whose member signs the charter
	Endorsements []ident.Signed  `cbor:"endorsements,omitempty"` // of a quorum, exactly, sorted by operator
}

// IsZero lets an encoder leave out the mandate of an owner's charter.
func (m Mandate) IsZero() bool { return m.Step.Kind == "" }

// ByMembers reports whether the members have made c, and not the owner.
func (c Charter) ByMembers() bool { return !c.Mandate.IsZero() }

// FreshMandate reports whether c has a mandate that is under a day old. Its endorsers have checked its time.
func (c Charter) FreshMandate(now time.Time) bool {
	return c.ByMembers() && now.Sub(Time(c.Created)) < MandateLife
}

// SignMandate makes a members' successor, and signs it with the driver's vote key. It takes a quorum
// of those endorsements that count, and returns ErrNoQuorum if they are too few.
func (c Chain) SignMandate(driver ident.PrivateKey, d Draft, endorsements []ident.Signed) (ident.Signed, error) {
	prev := c.Current()
	signer, ok := prev.MemberByVote(driver.Public())
	if !ok {
		return ident.Signed{}, fmt.Errorf("sign %s: %w", LabelCharter, ErrNotMember)
	}
	draft, err := prev.drafted(d)
	if err != nil {
		return ident.Signed{}, err
	}
	next := draft.next
	next.Mandate.Driver = signer.Operator
	next.Mandate.Endorsements, err = c.quorumOf(draft, endorsements)
	if err != nil {
		return ident.Signed{}, err
	}
	p, err := prev.encodeNext(next)
	if err != nil {
		return ident.Signed{}, err
	}
	return driver.Sign(LabelCharter, prev.ID(), p), nil
}

// quorumOf returns a quorum of the endorsements that count, sorted by operator.
func (c Chain) quorumOf(d drafted, endorsements []ident.Signed) ([]ident.Signed, error) {
	byOperator := map[ident.PublicKey]ident.Signed{}
	for _, s := range endorsements {
		if m, err := d.endorser(s); err == nil && c.InBase(m) {
			byOperator[m.Operator] = s
		}
	}
	var sorted []ident.Signed
	for _, m := range d.prev.Members {
		if s, ok := byOperator[m.Operator]; ok {
			sorted = append(sorted, s)
		}
	}
	need := d.prev.Quorum()
	if len(sorted) < need {
		return nil, fmt.Errorf("%w: %d endorsements of %d", ErrNoQuorum, len(sorted), need)
	}
	return sorted[:need], nil
}

// verifyMandate checks that a successor is exactly what a quorum of prev has endorsed, and that its driver
// has signed it. It returns the endorsers.
func verifyMandate(s ident.Signed, prev, next Charter) ([]Member, error) {
	prev = prev.entire()
	draft, err := prev.drafted(Draft{Step: next.Mandate.Step, Keys: next.Keys, Created: next.Created})
	if err != nil {
		return nil, err
	}
	want := draft.next
	want.Mandate = next.Mandate
	p, err := prev.encodeNext(want)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(p, s.Object) {
		return nil, invalid(LabelCharter, "it changes more than its mandate says")
	}
	if _, err := prev.voter(s, next.Mandate.Driver, LabelCharter); err != nil {
		return nil, err
	}
	return draft.endorsers(next.Mandate.Endorsements)
}

// SPEC: exactly q, of the predecessor's members, sorted by operator
func (d drafted) endorsers(endorsements []ident.Signed) ([]Member, error) {
	if len(endorsements) != d.prev.Quorum() {
		return nil, fmt.Errorf("%w: %d endorsements of %d", ErrNoQuorum, len(endorsements), d.prev.Quorum())
	}
	members := make([]Member, len(endorsements))
	for i, s := range endorsements {
		m, err := d.endorser(s)
		if err != nil {
			return nil, fmt.Errorf("endorsement %d: %w", i, err)
		}
		members[i] = m
	}
	if !ascending(members, Member.operator) {
		return nil, invalid(LabelCharter, "endorsements are not sorted by operator or contain a duplicate")
	}
	return members, nil
}

// checkMandate holds the rules of a verified mandate that need the newer base.
func (c Chain) checkMandate(next Charter) error {
	for _, m := range next.endorsers {
		if err := c.checkEndorser(m); err != nil {
			return err
		}
	}
	return c.checkStranger(next.Mandate.Step)
}

// SPEC: stranger is true if and only if the member that is replaced or dropped is none of the newer base.
func (c Chain) checkStranger(s Step) error {
	if s.Stranger != c.complete(s).Stranger {
		return refuseStep("it must say whether operator %s is a stranger", s.Out.Short())
	}
	return nil
}

// MandateView is a SuccessionView of a member that stores the mandate for which it has frozen.
type MandateView interface {
	// FrozenFor reports whether this member has frozen for a members' successor.
	FrozenFor(successor Charter) bool
}

// checkFresh keeps a liar from hoarding a mandate until its endorsers want something else.
//
// SPEC: A member freezes and votes only for a mandate that is under a day old, or that it has stored.
func checkFresh(s SuccessionView, next Charter, now time.Time) error {
	if next.FreshMandate(now) {
		return nil
	}
	if v, ok := s.(MandateView); ok && v.FrozenFor(next) {
		return nil
	}
	return fmt.Errorf("mandate of rule set %d: %w", next.Number, ErrExpired)
}
