package ledger

import (
	"slices"
	"time"

	"holdfast/internal/ident"
)

// How many charters the members may make. The remaining numbers are the owner's.
const (
	StepsAYear    = 24  // from then on, they admit only whom a vault needs
	LastSpareStep = 640 // from this number on, too
	ReturnsAYear  = 2   // of one operator
	LastStep      = 768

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
		return &Obstacle{Kind: AwaitsNewcomer, Err: refuseStep("%s", why[0])}
	}
	return checkZones(prev, next, s.gains())
}

// CheckSecondSeat returns ErrStep if the members could not seat one candidate right after another.
func (c Chain) CheckSecondSeat(first, second ident.PublicKey, now time.Time) error {
	between, err := c.Current().take(Step{Kind: StepSeat, In: first})
	if err != nil {
		return err
	}
	step := Step{Kind: StepSeat, In: second}
	next, err := between.take(step)
	if err != nil {
		return err
	}
	if err := checkNumber(c.Len() + 1); err != nil {
		return err
	}
	if err := c.checkPace(step, now); err != nil {
		return err
	}
	return checkZones(between, next, second)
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

// SPEC: Members make no charter beyond number 768. They give one operator a vote back at most twice in 365 days.
func (c Chain) checkPace(s Step, now time.Time) error {
	if err := checkNumber(c.Len()); err != nil {
		return err
	}
	returns := c.Returns(s.gains(), now)
	if len(returns) < ReturnsAYear {
		return nil
	}
	err := refuseStep("operator %s has got its vote back %d times within a year", s.gains().Short(), len(returns))
	return &Obstacle{Kind: AwaitsLimit, By: s.gains(), Until: returns[len(returns)-ReturnsAYear].Add(stepYear), Err: err}
}

// checkNumber refuses a members' successor of the charter with a number.
func checkNumber(number int) error {
	if number >= LastStep {
		return &Obstacle{Kind: AwaitsLimit, Err: refuseStep("the vault has had %d rule sets, and the others are the owner's", number)}
	}
	return nil
}

// Returns lists when the members have given an operator a vote back within the last year, the oldest first.
func (c Chain) Returns(operator ident.PublicKey, now time.Time) (times []time.Time) {
	hasVoted := false
	for i := range c.steps {
		ch := &c.steps[i].charter
		if hasVoted && ch.isRecentStep(now) && ch.Mandate.Step.gains() == operator {
			times = append(times, Time(ch.Created))
		}
		_, votes := ch.Member(operator)
		hasVoted = hasVoted || votes
	}
	return times
}

func (c *Charter) isRecentStep(now time.Time) bool {
	return c.ByMembers() && now.Sub(Time(c.Created)) < stepYear
}

// CheckSpareStep returns ErrStep if the members should keep their charters for the steps that a vault needs.
func (c Chain) CheckSpareStep(now time.Time) error {
	if c.Len() >= LastSpareStep {
		return &Obstacle{Kind: AwaitsLimit, Err: refuseStep("the vault has had %d rule sets, and keeps the others for replacements", c.Len())}
	}
	var made []time.Time
	for i := range c.steps {
		if ch := &c.steps[i].charter; ch.isRecentStep(now) {
			made = append(made, Time(ch.Created))
		}
	}
	if len(made) < StepsAYear {
		return nil
	}
	err := refuseStep("the members have made %d changes within a year", len(made))
	return &Obstacle{Kind: AwaitsLimit, Until: made[len(made)-StepsAYear].Add(stepYear), Err: err}
}

// SPEC: No zone rises above n-q votes.
func checkZones(prev, next Charter, gainer ident.PublicKey) error {
	most := len(next.Members) - next.Quorum()
	before := prev.votesByZone()
	for zone, votes := range next.votesByZone() {
		if votes > max(most, before[zone]) {
			return &Obstacle{Kind: AwaitsZone, By: gainer, Err: refuseStep("zone %s would have %d of %d votes", zone, votes, len(next.Members))}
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

// SameVoters reports whether the same servers vote under two charters.
func (c Charter) SameVoters(other Charter) bool {
	return slices.EqualFunc(c.Members, other.Members, func(a, b Member) bool { return a.Server().Same(b.Server()) })
}

// VotersSince returns when the servers that vote have last changed; zero if they are the founders.
func (c Chain) VotersSince() time.Time {
	for i := len(c.steps) - 1; i > 0; i-- {
		if !c.steps[i].charter.SameVoters(c.steps[i-1].charter) {
			return c.steps[i].since
		}
	}
	return time.Time{}
}

// hasServer is seats with the certificate's key, where c names it.
func (c Charter) hasServer(m Member) bool {
	if !c.NamesServers() {
		return c.seats(m)
	}
	was, _ := c.Member(m.Operator)
	return was.Server().Same(m.Server())
}
