package ledger

import (
	"bytes"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// OnlyOwnerVetoes reports whether devices have no veto of a request, given the charter that it was made under
// and its verified successor (zero for none). Only a successor ends a freeze, and a frozen charter revokes no
// device: once renewals have to wait, a stolen device could otherwise keep its place for ever.
//
// SPEC: A device's veto does not count against a successor that changes nothing but vote keys, unless it is a rescue.
func (r Request) OnlyOwnerVetoes(under, next Charter) bool {
	return r.Kind == RequestCharter && !r.Rescues() && len(under.Guardians) == 0 && next.CID() == r.Successor && next.onlyRenews(under)
}

// CheckVetoer returns ErrForbidden for a key that OnlyOwnerVetoes excludes. CheckVoice applies as well.
func (r Request) CheckVetoer(under, next Charter, key ident.PublicKey) error {
	if key == under.Owner || !r.OnlyOwnerVetoes(under, next) {
		return nil
	}
	return fmt.Errorf("%w: the request only renews vote keys, so only the owner can veto it", ErrForbidden)
}

// CheckVetoer is Request.CheckVetoer with the successor in the case.
func (c Case) CheckVetoer(inForce Charter, key ident.PublicKey) error {
	return c.request.CheckVetoer(inForce, c.next(inForce), key)
}

// next returns the verified successor, or zero if the case has none that follows the charter.
func (c Case) next(inForce Charter) Charter {
	if next, err := VerifyNextCharter(c.Successor, inForce); err == nil {
		return next
	}
	return Charter{}
}

// countedVetoers is Vetoers without those that OnlyOwnerVetoes excludes. Their vetoes may be stored all the same.
func (c Case) countedVetoers(inForce, next Charter) []ident.PublicKey {
	vetoers := c.Vetoers()
	if len(vetoers) == 0 || !c.request.OnlyOwnerVetoes(inForce, next) {
		return vetoers
	}
	return slices.DeleteFunc(vetoers, func(k ident.PublicKey) bool { return k != inForce.Owner })
}

// onlyRenews reports whether c differs from prev only in vote keys, its time and its place in the chain.
func (c Charter) onlyRenews(prev Charter) bool {
	if len(c.Members) != len(prev.Members) {
		return false
	}
	c.Number, c.Vault, c.Prev, c.Created, c.Keys = prev.Number, prev.Vault, prev.Prev, prev.Created, prev.Keys
	c.Mandate = prev.Mandate
	c.Members = slices.Clone(c.Members)
	for i := range c.Members {
		c.Members[i].Vote, c.Members[i].Certified = prev.Members[i].Vote, prev.Members[i].Certified
	}
	is, err := wire.Encode(c)
	if err != nil {
		return false
	}
	was, err := wire.Encode(prev)
	return err == nil && bytes.Equal(is, was)
}
