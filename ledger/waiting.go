package ledger

import (
	"fmt"
	"time"
)

// Waiting says why a successor of the charter in force is not in force at once. The
// zero value waits for nothing.
type Waiting struct {
	Lowers []Reason // it needs guardians, their approvals and the cooling-off
	Cools  []Reason // it needs what every request needs: without guardians the cooling-off alone
	// Approves needs the approvals of guardians and no cooling-off. Announces needs the cooling-off
	// and no approvals, or else every guardian's confirmation.
	Approves, Announces []Reason
	// Waited is what the succession says in the key of that name (see CheckLowering), and
	// Passed what it says in the other.
	Waited, Passed bool

	guarded bool
	hides   bool // see hidesChanges
}

// Reason is one rule by which a successor waits, with its numbers in words.
type Reason struct {
	Rule Rule
	Text string
}

// Rule names a rule by which successors wait.
type Rule int

// The rules. Each has its reason in docs/spec/format.md.
const (
	RuleProtection Rule = iota // one of Lowers
	RuleFaults                 // fewer members may lie
	RuleStrangers              // too many new operators may hold shards
	RuleThin                   // an operator may hold more shards of a segment
	RuleRoster                 // operators are admitted by a list that members do not know
	RuleThreshold              // more guardians have to agree
	RuleRetention              // nothing can be deleted for years
	RuleAppoints               // the first guardians
	RulePace                   // too many charters
	RuleDropped                // too many operators may hold shards no longer
	RuleStrict                 // strict holds may end later
	RuleMembership             // guarded membership
	RuleUpgrade                // older programs cannot read the successor
	RuleFollow                 // the members may change who votes and who holds
)

// Waiting judges a successor of the charter in force as the owner's, at a time of the reader's clock.
func (c Chain) Waiting(next Charter, now time.Time) Waiting {
	prev := c.Current()
	w := Waiting{guarded: len(prev.Guardians) > 0, hides: hidesChanges(prev, next)}
	add := func(list *[]Reason, r Rule, why ...string) {
		for _, text := range why {
			*list = append(*list, Reason{r, text})
		}
	}
	add(&w.Lowers, RuleProtection, Lowers(c.marked(), prev, next)...)
	w.Waited = len(w.Lowers) > 0 || Appoints(prev, next)
	if len(w.Lowers) == 0 && absent(prev, next)+absent(next, prev) > 0 {
		add(&w.Lowers, RuleProtection, lowersMembers(c.Base(), next)...)
	}
	if len(w.Lowers) == 0 {
		add(&w.Lowers, RuleProtection, c.cyclesMembers(next)...)
	}
	add(&w.Lowers, RuleFaults, lowersFaults(c.Base(), prev, next)...)
	add(&w.Lowers, RuleStrangers, admitsStrangers(c.Base(), prev, next, c.roomForStrangers(next))...)
	if len(w.Lowers) == 0 { // removed members are named once
		add(&w.Lowers, RuleDropped, c.dropsHolders(next)...)
	}
	add(&w.Lowers, RuleThin, c.thins(next)...)
	add(&w.Lowers, RuleRoster, changesRoster(prev, next)...)
	add(&w.Lowers, RuleThreshold, raisesThreshold(prev, next)...)
	add(&w.Cools, RuleRetention, prolongsRetention(prev, next)...)
	add(&w.Cools, RuleStrict, prolongsStrictHolds(prev, next)...)
	add(&w.Cools, RuleFollow, consents(prev, next)...)
	if Appoints(prev, next) {
		add(&w.Cools, RuleAppoints, "the first guardians are appointed")
	}
	add(&w.Cools, RulePace, c.hurries(now)...)
	add(&w.Approves, RuleMembership, guardsMembers(prev, next)...)
	add(&w.Announces, RuleUpgrade, blindsGuardians(prev, next)...)
	w.Passed = !w.Waited && w.waitsForBoth()
	return w
}

// Waits reports whether a request for the successor has to pass first.
func (w Waiting) Waits() bool { return w.waitsForBoth() || len(w.Approves)+len(w.Announces) > 0 }

func (w Waiting) waitsForBoth() bool { return len(w.Lowers)+len(w.Cools) > 0 }

// Why returns all reasons, for people.
func (w Waiting) Why() []string {
	var out []string
	for _, list := range [][]Reason{w.Lowers, w.Cools, w.Approves, w.Announces} {
		for _, r := range list {
			out = append(out, r.Text)
		}
	}
	return out
}

// Check returns ErrForbidden for what can never pass.
//
// SPEC: without guardians there is no lowering at all
func (w Waiting) Check() error {
	if w.hides {
		return fmt.Errorf("%w: an upgrade of a vault with guardians may change nothing else", ErrForbidden)
	}
	if len(w.Lowers) == 0 || w.guarded {
		return nil
	}
	return fmt.Errorf("%w: protection cannot be lowered without guardians; appoint guardians first: %s", ErrForbidden, w.Lowers[0].Text)
}
