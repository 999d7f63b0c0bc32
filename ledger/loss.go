package ledger

import (
	"fmt"
	"time"

	"holdfast/internal/ident"
)

// Loss is a member's word that it has lost what it has voted for, and that it signs
// nothing more under the vote key that the charter names. It is final for that key: a
// vote under it that is younger proves that the member has lied.
type Loss struct {
	V        int64           `cbor:"v"`
	Vault    ident.CID       `cbor:"vault"`
	Charter  ident.CID       `cbor:"charter"` // in force, which names the key
	Operator ident.PublicKey `cbor:"operator"`
	Node     ident.PublicKey `cbor:"node"`
	Vote     ident.PublicKey `cbor:"vote"`  // whose votes are lost
	Next     ident.PublicKey `cbor:"next"`  // under which it signs when a charter names it
	Clock    int64           `cbor:"clock"` // ms
}

// LossProof is a loss with the certificate of the node that has signed it.
type LossProof struct {
	Loss ident.Signed `cbor:"loss"`
	Cert ident.Signed `cbor:"cert"`
}

// SignLoss signs l with the vote key of the node's certificate: that of the charter may be
// lost with its votes.
func SignLoss(certified ident.PrivateKey, l Loss) (ident.Signed, error) {
	l.V = version
	if err := l.validate(); err != nil {
		return ident.Signed{}, err
	}
	return sign(certified, LabelLoss, l.Vault, MaxSmall, l)
}

// VerifyLoss checks that the node of a member of ch says that its votes under ch are lost,
// and that its operator has certified it then.
func VerifyLoss(p LossProof, ch Charter) (Loss, error) {
	var l Loss
	if err := parse(LabelLoss, p.Loss.Object, MaxSmall, &l); err != nil {
		return Loss{}, err
	}
	if err := l.validate(); err != nil {
		return Loss{}, err
	}
	m, ok := ch.Member(l.Operator)
	if !ok {
		return Loss{}, fmt.Errorf("%s of operator %s: %w", LabelLoss, l.Operator, ErrNotMember)
	}
	if l.Vault != ch.ID() || l.Charter != ch.CID() || l.Node != m.Node || l.Vote != m.Vote {
		return Loss{}, mismatch(LabelLoss, "node %s, vote key %s", l.Node, l.Vote)
	}
	c, err := VerifyNodeCertificate(p.Cert)
	switch {
	case err != nil:
		return Loss{}, err
	case c.Operator != m.Operator || c.Node != m.Node || c.Network != ch.Network:
		return Loss{}, mismatch(LabelNodeCertificate, "operator %s, node %s", c.Operator, c.Node)
	}
	if err := c.ValidAt(Time(l.Clock)); err != nil {
		return Loss{}, err
	}
	return verified(l, check(p.Loss, c.Vote, LabelLoss, l.Vault))
}

func (l Loss) validate() error {
	if !structure(l.Vault) || !structure(l.Charter) || l.Vote.IsZero() || l.Next.IsZero() || l.Next == l.Vote || !validTime(l.Clock) {
		return invalid(LabelLoss, "vault, rule set, vote keys or clock")
	}
	return nil
}

// VerifyLosses checks that so many members of ch have lost their votes that no quorum is
// left, and returns their words, sorted by operator.
func VerifyLosses(proofs []LossProof, ch Charter) ([]Loss, error) {
	// SPEC: exactly n-q+1
	if need := Unhidden(len(ch.Members)); len(proofs) != need {
		return nil, fmt.Errorf("%w: %d members have lost their votes, %d would leave no quorum", ErrQuorumLives, len(proofs), need)
	}
	losses := make([]Loss, 0, len(proofs))
	for i, p := range proofs {
		l, err := VerifyLoss(p, ch)
		switch {
		case err != nil:
			return nil, fmt.Errorf("loss %d: %w", i, err)
		case i > 0 && losses[i-1].Operator.Compare(l.Operator) >= 0:
			return nil, invalid(LabelLoss, "losses are not sorted by operator or contain a duplicate")
		}
		losses = append(losses, l)
	}
	return losses, nil
}

// checkLossClocks holds that losses are of now: an old one may be of a time that is over.
func checkLossClocks(losses []Loss, now time.Time) error {
	for _, l := range losses {
		if at := Time(l.Clock); at.After(now.Add(ClockSkew)) || now.After(at.Add(RequestLife)) {
			return fmt.Errorf("loss of operator %s: %w", l.Operator, ErrExpired)
		}
	}
	return nil
}
