package member

import (
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Driving is this member's right to drive a succession during one turn.
type Driving struct {
	Turn ledger.Turn
	Key  ident.PrivateKey // the vote key, for ledger.DriverOf and Chain.SignMandate only
}

// TakeTurn hands out the running turn if it is this member's, and returns ledger.ErrEarly otherwise. It does
// so once under a charter, also across a crash: a second entry at the same attempt would convict this member.
func (s *Store) TakeTurn(vault ident.CID) (Driving, error) {
	v, err := s.voting(vault)
	if err != nil {
		return Driving{}, err
	}
	if err := s.checkClock(); err != nil {
		return Driving{}, err
	}
	now := v.constitution()
	turn := now.chain.Current().Turn(s.cfg.Now())
	if turn.Driver.Operator != s.cfg.Operator {
		return Driving{}, fmt.Errorf("%w: it is not this member's turn", ledger.ErrEarly)
	}
	err = v.change(func(x index) error {
		if v.chain().Len() != now.chain.Len() || x.number(aboutTurn) == turn.Attempt {
			return fmt.Errorf("%w: this member has had its turn", ledger.ErrEarly)
		}
		return nil
	}, func(x index) error { return x.putNumber(aboutTurn, turn.Attempt) })
	if err != nil {
		return Driving{}, err
	}
	return Driving{Turn: turn, Key: now.key}, nil
}

// checkLatestTurn refuses a driver's attempt once its next turn has begun. It has had thousands of turns, and could
// interrupt the owner with each. Package ledger has checked that the attempt begins one. A zero signer is the lane's own key.
//
// SPEC: It reports and votes only at a driver's latest turn (41).
func (v *vault) checkLatestTurn(signer ident.PublicKey, attempt int64) error {
	if signer.IsZero() {
		return nil
	}
	ch := v.inForce()
	turn := ch.Turn(ledger.Time(attempt))
	next, ok := ch.NextTurn(turn.Driver.Operator, turn.End)
	if !ok || !v.store.cfg.Now().Before(next.Start) {
		return fmt.Errorf("turn of %s at %s: %w", turn.Driver.Name, formatTime(turn.Start), ledger.ErrExpired)
	}
	return nil
}

// checkDriver decides whether the signer of an attempt gets a report. Its votes need a quorum's reports.
//
// SPEC: A member reports to a driver only while it has stored a mandate (10).
func (v *vault) checkDriver(x index, a ledger.Attempt) error {
	if a.Signer.IsZero() {
		return nil
	}
	if x.get(aboutBucket, []byte(aboutMandate)) == nil {
		return fmt.Errorf("%w: this member is frozen for no mandate", ledger.ErrForbidden)
	}
	return v.checkLatestTurn(a.Signer, a.Attempt)
}
