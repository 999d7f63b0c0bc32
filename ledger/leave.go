package ledger

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
)

// Leave is a member's request to give up its vote.
type Leave struct {
	V        int64           `cbor:"v"`
	Vault    ident.CID       `cbor:"vault"`
	Charter  ident.CID       `cbor:"charter"` // in force when it asked
	Operator ident.PublicKey `cbor:"operator"`
}

// SignLeave signs l with the member's vote key under its charter.
func SignLeave(vote ident.PrivateKey, l Leave) (ident.Signed, error) {
	l.V = version
	return sign(vote, LabelLeave, l.Vault, MaxSmall, l)
}

// VerifyLeave checks a request to leave that has not been carried out, and returns its operator. If one
// ended with its charter, a liar could get a mandate and then a renewal for it under each charter anew.
//
// SPEC: It stands while every charter since its own gives that server a vote.
func (c Chain) VerifyLeave(s ident.Signed) (ident.PublicKey, error) {
	var l Leave
	if err := parse(LabelLeave, s.Object, MaxSmall, &l); err != nil {
		return ident.PublicKey{}, err
	}
	under, ok := c.At(l.Charter)
	if !ok || l.Vault != c.ID() {
		return ident.PublicKey{}, fmt.Errorf("%s: %w: %s", LabelLeave, ErrCharter, l.Charter)
	}
	m, err := under.voter(s, l.Operator, LabelLeave)
	if err != nil {
		return ident.PublicKey{}, err
	}
	if slices.ContainsFunc(c.Since(l.Charter), func(ch Charter) bool { return !ch.hasServer(m) }) {
		return ident.PublicKey{}, fmt.Errorf("%s of %s: %w: it has been carried out", LabelLeave, m.Name, ErrSettled)
	}
	return m.Operator, nil
}
