package ledger

import (
	"slices"
	"time"

	"holdfast/internal/ident"
)

// How many charters the members may make. The remaining numbers are the owner's.
const (
	StepsAYear   = 24
	ReturnsAYear = 2 // of one operator
	LastStep     = 768

	stepYear = 365 * 24 * time.Hour
)

// CheckStep returns ErrStep if the members may not take a step now, whatever their operators want.
// It fills in Step.Stranger itself.
func (c Chain) CheckStep(s Step, now time.Time) error {
	s = c.complete(s)
	prev := c.Current()
	next, err := prev.take(s)
	if err != nil {
		return err
	}
	if err := c.checkPace(s, now); err != nil {
		return err
	}
	if err := c.checkAdmits(s); err != nil {
		return err
	}
	// SPEC: No operator may then hold more shards of a segment.
	if why := c.thins(next); len(why) > 0 {
		return refuseStep("%s", why[0])
	}
	return checkZones(prev, next)
}

// complete returns a step with what only the chain knows.
func (c Chain) complete(s Step) Step {
	m, votes := c.Current().Member(s.Out)
	s.Stranger = s.demotes() && votes && !c.InBase(m)
	return s
}

// checkAdmits refuses to spend a charter on a member that needs no admission.
func (c Chain) checkAdmits(s Step) error {
	if s.Kind != StepAdmit {
		return nil
	}
	for _, server := range s.Servers {
		if m, votes := c.Current().Member(server.Operator); votes && c.InBase(m) {
			return refuseStep("%s is a member already", m.Name)
		}
	}
	return nil
}

// SPEC: Members make at most 24 charters in 365 days, of which two give one operator a vote back, and none
// beyond number 768. A renewal counts, but only the last limit refuses it.
func (c Chain) checkPace(s Step, now time.Time) error {
	if c.Len() >= LastStep {
		return refuseStep("the vault has had %d rule sets, and the others are the owner's", c.Len())
	}
	if s.Kind == StepRenew {
		return nil
	}
	made, returns, hasVoted := 0, 0, false
	for i := range c.steps {
		ch := &c.steps[i].charter
		if ch.ByMembers() && now.Sub(Time(ch.Created)) < stepYear {
			made++
			if hasVoted && ch.Mandate.Step.gains() == s.gains() {
				returns++
			}
		}
		_, votes := ch.Member(s.gains())
		hasVoted = hasVoted || votes
	}
	switch {
	case made >= StepsAYear:
		return refuseStep("the members have made %d changes within a year", made)
	case returns >= ReturnsAYear:
		return refuseStep("operator %s has got its vote back %d times within a year", s.gains().Short(), returns)
	}
	return nil
}

// SPEC: No zone rises above n-q votes.
func checkZones(prev, next Charter) error {
	most := len(next.Members) - next.Quorum()
	before := prev.votesByZone()
	for zone, votes := range next.votesByZone() {
		if votes > max(most, before[zone]) {
			return refuseStep("zone %s would have %d of %d votes", zone, votes, len(next.Members))
		}
	}
	return nil
}

func (c Charter) votesByZone() map[string]int {
	votes := map[string]int{}
	for _, m := range c.Members {
		votes[ZoneOf(m.Operator, m.Zone)]++
	}
	return votes
}

// KeepsUndo reports whether a successor could undo a release that was made under a charter. A quorum of
// it must have had their votes ever since, with the same servers.
func (c Chain) KeepsUndo(release ident.CID, next Charter) bool {
	since := c.Since(release)
	stayed := 0
	for _, m := range next.Members {
		lacks := func(ch Charter) bool { return !ch.hasServer(m) }
		if !slices.ContainsFunc(since, lacks) {
			stayed++
		}
	}
	return len(since) > 0 && stayed >= next.Quorum()
}

// hasServer is seats with the certificate's key, where c names it.
func (c Charter) hasServer(m Member) bool {
	if !c.NamesServers() {
		return c.seats(m)
	}
	was, _ := c.Member(m.Operator)
	return was.Server().Same(m.Server())
}
