package ledger

import (
	"fmt"
	"time"

	"holdfast/internal/ident"
)

// RescueView is a SuccessionView of a member that can judge a rescue.
type RescueView interface {
	SuccessionView
	// PassedHere returns nil if a request for a rescue has passed here. Otherwise it says
	// why not.
	PassedHere(request ident.CID) error
	// NewestVotes returns the certificate of each lane's highest entry here.
	NewestVotes() []Certificate
	// CertifiedHeads returns the highest entry of each lane here.
	CertifiedHeads() []LaneStart
	// Outranks reports whether a certificate of the start's attempt wins against its lane's head here.
	Outranks(LaneStart) bool
}

// checkRescue decides whether a member that has kept its votes takes part in a rescue.
func checkRescue(v View, p Proposal, s Succession, now time.Time) error {
	r, ok := v.(RescueView)
	if !ok {
		return fmt.Errorf("%w: no requests are known", ErrKind)
	}
	// One to which the reports bind the lane has been judged by so many that one is honest. They
	// are frozen since, so an entry that it leaves out and that turns up later is not final.
	if p.Bound().Defined() {
		return nil
	}
	if err := CheckVoteKeys(r.Chain().Current(), s.Charter, now); err != nil {
		return err
	}
	if err := r.PassedHere(s.Rescued.Request); err != nil {
		return err
	}
	if err := checkStandstill(r.NewestVotes(), s.Rescued.Losses, now); err != nil {
		return err
	}
	// The freezes are too few to show that a head is not final: only a later certificate does.
	has := func(l LaneStart) bool { return r.Holds(l) || r.Keeps(l) && r.Outranks(l) }
	if err := checkStarts(has, p, s); err != nil {
		return err
	}
	// SPEC: the starts leave out no certified entry that it holds
	for _, l := range r.CertifiedHeads() {
		if start := s.Start(l.Lane); l.Height > start.Height {
			return fmt.Errorf("%w: lane %s is certified up to height %d, and would end at %d", ErrStale, l.Lane, l.Height, start.Height)
		}
	}
	return nil
}

// checkStandstill holds that nothing was certified since the losses: every certificate
// needs one of those members, and a vote of it shows that its votes were not lost. A vote
// dated in the future shows only a wrong clock, and would block every rescue until then.
// Most votes of the certificate have to be as late: a liar dates his own as he likes.
func checkStandstill(certs []Certificate, losses []Loss, now time.Time) error {
	for _, c := range certs {
		for _, l := range losses {
			if at, ok := c.votedAt(l.Operator); ok && at > l.Clock && at <= Millis(now.Add(ClockSkew)) && c.mostlyAfter(l.Clock) {
				return fmt.Errorf("%w: operator %s voted after losing its votes", ErrQuorumLives, l.Operator)
			}
		}
	}
	return nil
}

// votedAt returns the clock of an operator's vote in a certificate that was verified once.
func (c Certificate) votedAt(operator ident.PublicKey) (int64, bool) {
	for _, s := range c.Votes {
		var v Vote
		if parse(LabelVote, s.Object, MaxSmall, &v) == nil && v.Operator == operator {
			return v.Clock, true
		}
	}
	return 0, false
}

// mostlyAfter reports whether more than half of the votes of such a certificate are dated after a time.
func (c Certificate) mostlyAfter(clock int64) bool {
	later := 0
	for _, s := range c.Votes {
		var v Vote
		if parse(LabelVote, s.Object, MaxSmall, &v) == nil && v.Clock > clock {
			later++
		}
	}
	return 2*later > len(c.Votes)
}
