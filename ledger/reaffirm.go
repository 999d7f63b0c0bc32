package ledger

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
)

// Members can lose their votes after the head of the owner's lane was certified and before a
// quorum acknowledged it. The head may be final already, so a rescue can neither replace it nor
// build on it. Once the rescue has passed, its electorate reaffirms the head: it decides the
// same entry again at a later attempt.
//
// The votes name the lost members, so ordinary votes never add up to the smaller quorum. The
// certificate includes the votes of the full quorum, so the smaller one decides nothing new.

// Seats is a set of a charter's members: member i is bit i%8 of byte i/8.
type Seats [32]byte

// Reaffirming returns c as it counts for reaffirming an entry without the lost operators.
func (c Charter) Reaffirming(lost []ident.PublicKey) Charter {
	c = c.entire()
	for i, m := range c.Members {
		if slices.Contains(lost, m.Operator) {
			c.lost[i/8] |= 1 << (i % 8)
		}
	}
	return c.without(lost)
}

// Lost returns the members that votes under c must name as lost: none, unless c comes from
// Reaffirming.
func (c Charter) Lost() Seats { return c.lost }

// LostOperators returns the operators of losses, in their order.
func LostOperators(losses []Loss) []ident.PublicKey {
	lost := make([]ident.PublicKey, len(losses))
	for i, l := range losses {
		lost[i] = l.Operator
	}
	return lost
}

// Electorate returns ch as it counts for the votes in c and for the acks of c.
func (c Certificate) Electorate(ch Charter) Charter {
	if c.Basis.IsZero() {
		return ch
	}
	var lost []ident.PublicKey
	for i, m := range ch.entire().Members {
		if c.Lost[i/8]&(1<<(i%8)) != 0 {
			lost = append(lost, m.Operator)
		}
	}
	return ch.Reaffirming(lost)
}

// verifyBasis checks that a certificate with verified votes has a basis if its electorate
// reaffirms, and that the basis is a full quorum's certificate of the same entry.
func (c Certificate) verifyBasis(electorate Charter) error {
	if c.Basis.IsZero() && electorate.lost == (Seats{}) {
		return nil
	}
	whole := electorate.entire()
	if c.place.Lane != whole.Owner || len(electorate.Members) != whole.Quorum()-1 {
		return invalid(labelCertificate, "lane or lost members of a reaffirmed entry")
	}
	basis, err := ParseCertificate(c.Basis)
	if err == nil {
		err = basis.verifyQuorum(whole)
	}
	if err != nil {
		return fmt.Errorf("basis: %w", err)
	}
	at := basis.place
	at.Attempt = c.Attempt
	if at != c.place || basis.Entry != c.Entry || basis.Attempt >= c.Attempt {
		return mismatch(labelCertificate, "basis is of entry %s at %v", basis.Entry, basis.place)
	}
	return nil
}

// Reaffirm is MakeCertificate for votes under a charter from Reaffirming. Earlier is any
// verified certificate of the same entry.
func Reaffirm(earlier Certificate, votes []ident.Signed, ch Charter) ([]byte, Certificate, error) {
	if !earlier.Basis.IsZero() {
		var err error
		if earlier, err = ParseCertificate(earlier.Basis); err != nil {
			return nil, Certificate{}, err
		}
	}
	basis, err := NewCertificate(earlier.Votes, ch.entire()) // encoded again, without any padding
	if err != nil {
		return nil, Certificate{}, err
	}
	return Certificate{V: version, Lost: ch.lost, Basis: basis}.complete(votes, ch)
}
