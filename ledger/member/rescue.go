package member

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Loss returns this member's word that it has lost its votes under the charter in force.
// Before it is signed the key of those votes is out of use, for ever. A member that has
// them refuses.
//
// The nonce names the key that it asks for instead, as in Key.
func (s *Store) Loss(vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	v, err := s.vault(vault)
	if err != nil {
		return ident.Signed{}, err
	}
	m, lost := s.VotesLost(vault)
	if !lost {
		return ident.Signed{}, fmt.Errorf("vault %s: %w: this member has lost no votes", v.id, ledger.ErrForbidden)
	}
	if err := s.cfg.Doubt(); err != nil {
		return ident.Signed{}, fmt.Errorf("%w: %w", ledger.ErrClockDoubt, err)
	}
	key := voteKey{vault: vault, nonce: nonce, made: s.cfg.Now()}
	if nonce != ledger.KeyNonce(v.inForce().CID()) {
		key.from = lossesSource
	}
	next, err := s.askKey(key)
	if err != nil {
		return ident.Signed{}, err
	}
	err = v.write(func(x index) error {
		// Any device can ask, and a later date would keep this member from undoing releases since the loss.
		if x.forgottenKey() == m.Vote && x.number(aboutLoss) != 0 {
			return nil
		}
		return x.putForgotten(m.Vote, ledger.Millis(s.cfg.Now()))
	})
	if err != nil {
		return ident.Signed{}, fmt.Errorf("retire vote key: %w", err)
	}
	v.forgotten.Store(&m.Vote)
	if err := s.keys.destroy(v.id, m.Vote); err != nil {
		return ident.Signed{}, err
	}
	return ledger.SignLoss(s.cfg.Vote, ledger.Loss{
		Vault: v.id, Charter: v.inForce().CID(), Operator: m.Operator, Node: m.Node, Vote: m.Vote, Next: next.Public(),
		Clock: ledger.Millis(s.cfg.Now()),
	})
}

var _ ledger.RescueView = (*view)(nil)

// PassedHere implements ledger.RescueView.
func (v *view) PassedHere(request ident.CID) error {
	// A clock in doubt treats everything as locked.
	if err := v.vault.store.cfg.Doubt(); err != nil {
		return fmt.Errorf("%w: %w", ledger.ErrClockDoubt, err)
	}
	c, err := v.gather(request)
	if err != nil {
		return err
	}
	return v.vault.passed(v.index, c, v.vault.store.cfg.Now())
}

// CertifiedHeads implements ledger.RescueView.
func (v *view) CertifiedHeads() []ledger.LaneStart {
	heads, err := v.certifiedHeads()
	v.failed(err)
	return heads
}

// NewestVotes implements ledger.RescueView.
func (v *view) NewestVotes() (certs []ledger.Certificate) {
	highest, err := v.vault.highest(v.index)
	if v.failed(err) {
		return nil
	}
	for _, head := range highest {
		rec, _, err := v.index.entry(head.Entry)
		if v.failed(err) {
			return nil
		}
		l, err := rec.link()
		if v.failed(err) {
			return nil
		}
		c, err := ledger.ParseCertificate(v.latestCertificate(head.Entry, rec, l.Cert))
		if v.failed(err) {
			return nil
		}
		certs = append(certs, c)
	}
	return certs
}

// verifyCertificate verifies a certificate under the charter in force: that of a rescue
// which is known here, by the members that have kept their votes.
func (v *vault) verifyCertificate(cert []byte) (ledger.Certificate, error) {
	c, err := ledger.VerifyCertificate(cert, v.inForce())
	if !errors.Is(err, ledger.ErrNoQuorum) {
		return c, err
	}
	short, parsed := ledger.ParseCertificate(cert)
	if parsed != nil {
		return c, err
	}
	ch := v.inForce()
	failed := v.read(func(x index) error {
		rec, ok, err := x.entry(short.Entry)
		if err != nil || !ok {
			return err
		}
		e, err := rec.parsed()
		ch = ch.Electorate(e)
		return err
	})
	if failed != nil {
		return c, failed
	}
	return ledger.VerifyCertificate(cert, ch)
}

// bind verifies the reports and acks of a proposal, and returns the electorate that decides it.
// A proposal that names a rescue may only reaffirm a certified entry of the owner's lane.
func (v *vault) bind(p *ledger.Proposal, e ledger.Entry) (ledger.Charter, error) {
	ch := v.inForce().Electorate(e)
	if p.Rescue.IsZero() {
		return ch, p.Bind(ch)
	}
	lost, err := v.lostBy(p.Rescue)
	if err != nil {
		return ch, err
	}
	ch = ch.Reaffirming(lost)
	if err := p.Bind(ch); err != nil {
		return ch, err
	}
	if p.Lane != ch.Owner || p.Bound() != p.Entry {
		return ch, fmt.Errorf("%w: a rescue reaffirms only a certified entry of the owner's lane", ledger.ErrForbidden)
	}
	return ch, nil
}

// lostBy returns the operators that a request for a rescue proves lost, if it has passed here.
func (v *vault) lostBy(request ident.CID) (lost []ident.PublicKey, err error) {
	err = v.read(func(x index) error {
		if err := v.viewOf(x).PassedHere(request); err != nil {
			return err
		}
		asked, err := x.targetsOf(request)
		if err != nil {
			return err
		}
		losses, err := ledger.VerifyLosses(asked.Losses, v.inForce())
		lost = ledger.LostOperators(losses)
		return err
	})
	return lost, err
}
