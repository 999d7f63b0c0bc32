package ledger

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
)

// Follow is the owner's consent that the members may change who votes and who holds. The zero value is none.
type Follow struct {
	AbsentAfter int64 `cbor:"absent"` // s, how long a member may sign nothing before it loses its vote
}

// The limits of a consent.
const (
	DefaultAbsence = 30 * 24 * time.Hour
	LeastAbsence   = 14 * 24 * time.Hour // outside test networks
	MostAbsence    = 366 * 24 * time.Hour

	// LeastFollowingMembers is the fewest members of whom one may lie.
	LeastFollowingMembers = 4
)

// Follows reports whether the members of c may make its successor.
func (c Charter) Follows() bool { return c.Follow != Follow{} }

// AbsentAfter returns how long a member may sign nothing before it loses its vote.
func (c Charter) AbsentAfter() time.Duration { return seconds(c.Follow.AbsentAfter) }

// NamesServers reports whether c is of version 3, in which each member names its server.
func (c Charter) NamesServers() bool { return c.V >= CharterV3 }

// Candidate returns an operator's server that a quorum has admitted, and that has no vote.
func (c Charter) Candidate(operator ident.PublicKey) (Server, bool) {
	i, ok := positionOf(c.Candidates, operator, Server.operator)
	if !ok {
		return Server{}, false
	}
	return c.Candidates[i], true
}

// Declines reports whether the owner has refused an operator, whom the members then never bring in.
func (c Charter) Declines(operator ident.PublicKey) bool { return listed(c.Declined, operator) }

// CheckAbsence returns ErrAbsence for a time that a charter in a network may not have.
//
// SPEC: absent is at most 366 days, and at least 14 unless network begins with test-
func CheckAbsence(network string, after time.Duration) error {
	least := LeastAbsence
	if strings.HasPrefix(network, "test-") {
		least = time.Second
	}
	if after < least || after > MostAbsence {
		return ErrAbsence
	}
	return nil
}

// SPEC: Each member names its server, and does not vote with that server's certificate key.
func (c Charter) checkServers() error {
	for _, m := range c.Members {
		switch {
		case !c.NamesServers() && !m.Certified.IsZero():
			return invalid(LabelCharter, "a member's server needs version %d", CharterV3)
		case c.NamesServers() && !m.Server().Valid():
			return invalid(LabelCharter, "member %q names no server", m.Name)
		case m.Vote == m.Certified:
			return invalid(LabelCharter, "member %q votes with the key of its certificate", m.Name)
		}
	}
	return nil
}

func (c Charter) checkFollow() error {
	if !c.Follows() {
		if len(c.Candidates)+len(c.Declined) > 0 || c.ByMembers() {
			return invalid(LabelCharter, "candidates, declined operators or a mandate without consent")
		}
		return nil
	}
	switch {
	case !c.NamesServers():
		return invalid(LabelCharter, "following needs version %d", CharterV3)
	case !validSeconds(c.Follow.AbsentAfter) || CheckAbsence(c.Network, c.AbsentAfter()) != nil:
		return invalid(LabelCharter, "absent after %d s", c.Follow.AbsentAfter)
	case len(c.Members) < LeastFollowingMembers || !c.Roster.IsZero():
		return invalid(LabelCharter, "following needs %d members and no roster", LeastFollowingMembers)
	case len(c.Declined) > MaxAdmitted || !ascending(c.Declined, itself):
		return invalid(LabelCharter, "declined operators are too many, not sorted, or contain a duplicate")
	case c.Number == 1 && c.ByMembers():
		return invalid(LabelCharter, "a mandate in the first rule set")
	}
	return c.checkCandidates()
}

// SPEC: Candidates are admitted, and are neither members nor declined. The first charter has none
func (c Charter) checkCandidates() error {
	if !validServers(c.Candidates) {
		return invalid(LabelCharter, "candidates are too many, malformed, not sorted, or contain a duplicate")
	}
	for _, s := range c.Candidates {
		_, votes := c.Member(s.Operator)
		eligible := !votes && c.Admits(s.Operator) && !c.Declines(s.Operator)
		if !eligible || c.Number == 1 {
			return invalid(LabelCharter, "%q cannot be a candidate", s.Name)
		}
	}
	return nil
}

// checkNoNewCandidates holds that the owner's key brings in no operator to whom the members would give a vote.
//
// SPEC: a successor that the owner signs has no new one
func checkNoNewCandidates(prev, next Charter) error {
	for _, s := range next.Candidates {
		if was, _ := prev.Candidate(s.Operator); was != s {
			return invalid(LabelCharter, "the owner makes %q a candidate", s.Name)
		}
	}
	return nil
}

// SPEC: introduces follow, lowers its absent, or stops declining an operator to which it gives no new vote or place
func consents(prev, next Charter) []string {
	switch {
	case !next.Follows():
		return nil
	case !prev.Follows():
		return []string{"the members may admit and replace operators without the owner"}
	case next.Follow.AbsentAfter < prev.Follow.AbsentAfter:
		return []string{fmt.Sprintf("an absent member is replaced after %d s instead of %d s", next.Follow.AbsentAfter, prev.Follow.AbsentAfter)}
	}
	if n := len(noLongerDeclined(prev, next)); n > 0 {
		return []string{fmt.Sprintf("the members may bring in operators that were declined (%d)", n)}
	}
	return nil
}

// noLongerDeclined returns the operators that the members may bring in under next, and not under prev. Their
// admissions may still stand. One that gets a vote or a place is left out, since other rules count that.
func noLongerDeclined(prev, next Charter) []ident.PublicKey {
	return slices.DeleteFunc(slices.Clone(prev.Declined), func(o ident.PublicKey) bool {
		_, voted := prev.Member(o)
		_, votes := next.Member(o)
		seated := votes && !voted
		admitted := next.Admits(o) && !prev.Admits(o)
		return seated || admitted || next.Declines(o)
	})
}

// newlyDeclined returns the operators whom the owner refuses in next, and did not in prev. One that
// loses its vote or its place is left out, since other rules count that. So is a consent, which has waited.
func newlyDeclined(prev, next Charter) []ident.PublicKey {
	if !prev.Follows() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(next.Declined), func(o ident.PublicKey) bool {
		_, voted := prev.Member(o)
		_, votes := next.Member(o)
		unseated := voted && !votes
		removed := prev.Admits(o) && !next.Admits(o)
		return unseated || removed || prev.Declines(o)
	})
}
