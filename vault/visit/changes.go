package visit

import (
	"bytes"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/longpast"
)

// Rule is something that a charter sets.
type Rule string

// The rules, by their units.
const (
	RuleRetention   Rule = "retention" // seconds
	RuleCooling     Rule = "cooling_off"
	RuleTrash       Rule = "trash"
	RuleExpiryAfter Rule = "expiry_after" // 0: no automatic expiry
	RuleStrictHolds Rule = "strict_holds"
	RuleAbsentAfter Rule = "absent_after" // 0: the vault does not follow its operators

	RuleExpiryNewer Rule = "expiry_newer" // counts
	RuleThreshold   Rule = "threshold"
	RuleOperators   Rule = "operators"
	RuleCodeK       Rule = "code_k"
	RuleCodeN       Rule = "code_n"
	RuleVersion     Rule = "version"
	RuleKeepMonthly Rule = "keep_monthly"
	RuleKeepYearly  Rule = "keep_yearly"

	RuleGuarded  Rule = "guarded_membership" // switches
	RuleRecovery Rule = "recovery"           // guardians can recover the vault

	RuleGuardians Rule = "guardians" // lists
	RuleMembers   Rule = "members"
	RuleHolders   Rule = "holders"  // operators besides the members
	RuleDeclined  Rule = "declined" // operators that the members may not bring in

	RuleShares     Rule = "shares" // replaced, with nothing to compare
	RuleEncryption Rule = "encryption_key"
	RuleRoster     Rule = "roster"
)

// IsOff reports whether a value turns the changed rule off.
func (c Change) IsOff(v Value) bool {
	canBeOff := c.Unit == Switch || slices.Contains([]Rule{RuleExpiryAfter, RuleStrictHolds, RuleAbsentAfter}, c.Rule)
	return canBeOff && v.Number == 0
}

// Unit says which field of a Value is set.
type Unit string

// The units.
const (
	Seconds  Unit = "seconds"  // Number
	Count    Unit = "count"    // Number
	Switch   Unit = "switch"   // Number is 0 or 1
	Parties  Unit = "parties"  // List
	Replaced Unit = "replaced" // none
)

// Change is one rule before and after a request for a charter.
type Change struct {
	Rule          Rule
	Unit          Unit
	Before, After Value
}

// Value is a rule's setting.
type Value struct {
	Number int64
	List   []Party
}

// Party is a guardian or an operator. The owner chooses the names, so only the keys tell them apart.
type Party struct {
	Name string // empty for a holder, unless it is a candidate or a requests.Newcomer
	Key  ident.PublicKey
	Node ident.PublicKey // of a member
	Zone string          // of a member

	InvitedBy string // of a requests.Newcomer
}

// Changes lists the rules that differ between two charters. Each charter also has new vote keys.
func Changes(before, after ledger.Charter) (all []Change) {
	if _, stated := longpast.Stated(after); !stated {
		after.LongPast = before.LongPast
	}
	was := settingsOf(before)
	for i, is := range settingsOf(after) {
		if b := was[i].After; b.Number != is.After.Number || !slices.Equal(b.List, is.After.List) {
			all = append(all, Change{is.Rule, is.Unit, b, is.After})
		}
	}
	sameShare := func(a, b ledger.Guardian) bool { return a.Share == b.Share && bytes.Equal(a.Envelope, b.Envelope) }
	if !bytes.Equal(before.Secret, after.Secret) || !slices.EqualFunc(before.Guardians, after.Guardians, sameShare) {
		all = append(all, Change{Rule: RuleShares, Unit: Replaced})
	}
	if before.Recipient != after.Recipient || before.Identity != after.Identity {
		all = append(all, Change{Rule: RuleEncryption, Unit: Replaced})
	}
	if before.Roster != after.Roster {
		all = append(all, Change{Rule: RuleRoster, Unit: Replaced})
	}
	return all
}

// settingsOf returns a charter's settings as the After of each rule.
func settingsOf(c ledger.Charter) []Change {
	var guardians, members, holders, declined []Party
	for _, g := range c.Guardians {
		guardians = append(guardians, Party{Name: g.Name, Key: g.Key})
	}
	for _, m := range c.Members {
		members = append(members, Party{Name: m.Name, Key: m.Operator, Node: m.Node, Zone: m.Zone})
	}
	for _, key := range c.Admitted {
		if _, member := c.Member(key); !member {
			candidate, _ := c.Candidate(key)
			holders = append(holders, Party{Name: candidate.Name, Key: key})
		}
	}
	for _, key := range c.Declined {
		declined = append(declined, Party{Key: key})
	}
	number := func(r Rule, u Unit, n int64) Change { return Change{Rule: r, Unit: u, After: Value{Number: n}} }
	list := func(r Rule, l []Party) Change { return Change{Rule: r, Unit: Parties, After: Value{List: l}} }
	past, _ := longpast.Stated(c)
	on := map[bool]int64{true: 1}
	return []Change{
		number(RuleRetention, Seconds, c.Retention), number(RuleCooling, Seconds, c.Cooling), number(RuleTrash, Seconds, c.Trash),
		number(RuleExpiryAfter, Seconds, c.Expiry.After), number(RuleExpiryNewer, Count, c.Expiry.Newer), number(RuleStrictHolds, Seconds, c.StrictHolds),
		list(RuleGuardians, guardians), number(RuleThreshold, Count, c.Threshold), number(RuleRecovery, Switch, on[len(c.Secret) > 0]),
		list(RuleMembers, members), list(RuleHolders, holders), number(RuleOperators, Count, int64(c.Operators())),
		number(RuleGuarded, Switch, on[c.GuardedMembers]), number(RuleCodeK, Count, int64(c.Code.K)), number(RuleCodeN, Count, int64(c.Code.N)),
		number(RuleVersion, Count, c.V), number(RuleKeepMonthly, Count, int64(past.Monthly)), number(RuleKeepYearly, Count, int64(past.Yearly)),
		number(RuleAbsentAfter, Seconds, c.Follow.AbsentAfter), list(RuleDeclined, declined),
	}
}
