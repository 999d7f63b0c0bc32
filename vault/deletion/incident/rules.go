package incident

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/ledger"
)

// rules says what a charter lays down, a sentence for each subject.
func rules(c ledger.Charter) []string {
	var members, guardians []string
	for _, m := range c.Members {
		members = append(members, fmt.Sprintf("%s (%s, node %s)", quote(m.Name), m.Operator.Short(), m.Node.Short()))
	}
	for _, g := range c.Guardians {
		guardians = append(guardians, fmt.Sprintf("%s (%s)", quote(g.Name), g.Key.Short()))
	}
	approval, expiry := "There are no guardians.", "There is no routine expiry."
	if len(guardians) > 0 {
		approval = fmt.Sprintf("The guardians are %s; a request needs the approval of %d.", strings.Join(guardians, ", "), c.Threshold)
	}
	if c.Expiry.After > 0 {
		expiry = fmt.Sprintf("A backup may expire without approval after %s, if its source has at least %s.", span(c.Expiry.After), count(int(c.Expiry.Newer), "newer backup"))
	}
	return []string{
		fmt.Sprintf("The members are %s; a quorum is %d.", strings.Join(members, ", "), c.Quorum()),
		approval,
		fmt.Sprintf("Every backup is kept for at least %s.", span(c.Retention)),
		fmt.Sprintf("The waiting time for vetoes is %s.", span(c.Cooling)),
		fmt.Sprintf("A deletion can be undone for %s.", span(c.Trash)),
		expiry,
		fmt.Sprintf("New data is stored in %d parts, of which any %d restore it.", c.Code.N, c.Code.K),
		fmt.Sprintf("Other operators who may store data: %s.", admitted(c)),
		fmt.Sprintf("New data is encrypted with key number %d.", c.Identity),
	}
}

// laterRules lists the rules that only a charter of version 2 has.
func laterRules(c ledger.Charter) []string {
	if !c.Upgraded() {
		return nil
	}
	strict, members := "No new strict hold is allowed.", "A few members can be replaced without the guardians’ approval."
	if c.StrictHolds > 0 {
		strict = fmt.Sprintf("A strict hold, which forbids any deletion, may last up to %s.", span(c.StrictHolds))
	}
	if c.GuardedMembers {
		members = "Each member or operator that the kit brings in needs the guardians’ approval."
	}
	rules := []string{"Backups can be held, so that they do not expire.", strict, members}
	if c.Follows() {
		rules = append(rules, fmt.Sprintf("Without the owner, a quorum of the members can admit operators, and replace one that is absent for %s.", span(c.Follow.AbsentAfter)))
	}
	return rules
}

func admitted(c ledger.Charter) string {
	if c.Roster.Defined() {
		return "those of list " + c.Roster.Hex()
	}
	if len(c.Admitted) == 0 {
		return "none"
	}
	var keys []string
	for _, k := range c.Admitted {
		keys = append(keys, k.Short())
	}
	return strings.Join(keys, ", ")
}

// changedRules lists the rules that differ between two charters.
func changedRules(prev, next ledger.Charter) (out []string) {
	before := rules(prev)
	for i, rule := range rules(next) {
		if rule != before[i] {
			out = append(out, "Before: "+before[i]+" After: "+rule)
		}
	}
	if !slices.EqualFunc(prev.Guardians, next.Guardians, func(a, b ledger.Guardian) bool { return a.Share == b.Share }) {
		out = append(out, "The guardians’ shares of the recovery key are replaced.")
	}
	for _, rule := range laterRules(next) {
		if !slices.Contains(laterRules(prev), rule) {
			out = append(out, rule)
		}
	}
	if len(out) == 0 {
		out = append(out, "It differs only in technical details, such as the members’ voting keys.")
	}
	return out
}
