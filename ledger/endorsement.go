package ledger

import (
	"fmt"

	"holdfast/internal/ident"
)

// Endorsement is a member's word that it wants a successor. It binds the member to nothing else.
type Endorsement struct {
	V        int64           `cbor:"v"`
	Vault    ident.CID       `cbor:"vault"`
	Charter  ident.CID       `cbor:"charter"` // in force
	Operator ident.PublicKey `cbor:"operator"`
	Draft    ident.CID       `cbor:"draft"` // of the successor, with only the step in its mandate
}

// Endorse signs a draft with a member's vote key under the charter in force. The member has judged
// it before: see CheckDraft. An endorsement that would not count is an error.
func (c Chain) Endorse(vote ident.PrivateKey, d Draft) (ident.Signed, error) {
	prev := c.Current()
	m, ok := prev.MemberByVote(vote.Public())
	if !ok {
		return ident.Signed{}, fmt.Errorf("sign %s: %w", LabelEndorse, ErrNotMember)
	}
	if err := c.checkEndorser(m); err != nil {
		return ident.Signed{}, err
	}
	draft, err := prev.drafted(d)
	if err != nil {
		return ident.Signed{}, err
	}
	if err := draft.checkRenews(m); err != nil {
		return ident.Signed{}, err
	}
	e := Endorsement{V: version, Vault: prev.ID(), Charter: prev.cid, Operator: m.Operator, Draft: draft.name}
	return sign(vote, LabelEndorse, e.Vault, MaxSmall, e)
}

// VerifyEndorsement checks that an endorsement counts for a draft, and returns its signer.
func (c Chain) VerifyEndorsement(s ident.Signed, d Draft) (Member, error) {
	draft, err := c.Current().drafted(d)
	if err != nil {
		return Member{}, err
	}
	m, err := draft.endorser(s)
	if err != nil {
		return Member{}, err
	}
	return verified(m, c.checkEndorser(m))
}

// SPEC: Each endorser is a member of the newer base.
func (c Chain) checkEndorser(m Member) error {
	if !c.InBase(m) {
		return refuseStep("%s has its vote from the owner alone, and endorses nothing until the others admit it", m.Name)
	}
	return nil
}

// endorser verifies an endorsement of d, as far as the charter before decides.
func (d drafted) endorser(s ident.Signed) (Member, error) {
	var e Endorsement
	if err := parse(LabelEndorse, s.Object, MaxSmall, &e); err != nil {
		return Member{}, err
	}
	if e.Vault != d.prev.ID() || e.Charter != d.prev.cid || e.Draft != d.name {
		return Member{}, mismatch(LabelEndorse, "draft %s after rule set %s", e.Draft, e.Charter)
	}
	m, err := d.prev.voter(s, e.Operator, LabelEndorse)
	if err != nil {
		return Member{}, err
	}
	return verified(m, d.checkRenews(m))
}

// checkRenews holds that an endorser's key is destroyed with its charter, and cannot endorse a rival later.
//
// SPEC: It gets a new vote key, or has no vote in the successor.
func (d drafted) checkRenews(m Member) error {
	if _, kept := d.next.MemberByVote(m.Vote); kept {
		return refuseStep("%s would keep its vote key", m.Name)
	}
	return nil
}
