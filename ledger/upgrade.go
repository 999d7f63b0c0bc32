package ledger

import (
	"fmt"
	"slices"
)

// A program that knows only version 1 can follow a vault no further than its upgrade. These
// rules keep an upgrade from silently shutting out a guardian or a member.

// UpgradeNotice stands in every member's reason for the state of a request to upgrade. Older
// programs print that reason, and cannot read the successor.
const UpgradeNotice = "upgrade to version 2 of the rules, which older programs cannot watch: update holdfast and run guardian confirm, or veto"

// Upgrades reports whether next has a later version than prev.
func Upgrades(prev, next Charter) bool { return next.V > prev.V }

// SPEC: With guardians, an upgrade to version 2 waits for the cooling-off, without approvals, unless the member
// has each guardian's confirmation with reads of at least 2.
func blindsGuardians(prev, next Charter) []string {
	if !Upgrades(prev, next) || next.NamesServers() || len(prev.Guardians) == 0 {
		return nil
	}
	return []string{"guardians with older programs can no longer watch the vault"}
}

// hidesChanges keeps other changes out of a successor that guardians may be unable to read.
//
// SPEC: It may then change nothing but the version and vote keys.
func hidesChanges(prev, next Charter) bool {
	if blindsGuardians(prev, next) == nil {
		return false
	}
	next.V = prev.V
	return !next.onlyRenews(prev)
}

// Unready returns the guardians of c that have no verified confirmation from a program which
// reads a version of the charter.
func (c Charter) Unready(version int64, confirmations []Confirmation) []Guardian {
	return slices.DeleteFunc(slices.Clone(c.Guardians), func(g Guardian) bool {
		return slices.ContainsFunc(confirmations, func(w Confirmation) bool { return w.By == g.Key && w.Reads >= version })
	})
}

// CheckGuardiansRead refuses an upgrade to version 3 unless each guardian's verified confirmation shows that
// she can read it. No waiting time replaces that: a guardian who cannot read cannot veto.
//
// SPEC: Members accept a request, freeze or vote for an upgrade to version 3 only if they have each guardian's
// confirmation with reads of at least 3.
func CheckGuardiansRead(prev, next Charter, confirmations func() []Confirmation) error {
	if prev.NamesServers() || !next.NamesServers() {
		return nil
	}
	if unready := prev.Unready(next.V, confirmations()); len(unready) > 0 {
		return fmt.Errorf("%w: guardian %s has not confirmed with a program that reads rule sets of version %d", ErrForbidden, unready[0].Name, next.V)
	}
	return nil
}

// checkReaders refuses a successor that one of its members could not read. Words are the
// verified member keys in it.
//
// SPEC: A successor of version 2 needs a member key with reads of at least 2 from each new member,
// and an upgrade from every member.
func checkReaders(prev, next Charter, words []MemberKey) error {
	for _, m := range next.Members {
		if !next.Upgraded() || prev.seats(m) && !Upgrades(prev, next) {
			continue
		}
		reads := func(k MemberKey) bool { return k.Operator == m.Operator && k.Node == m.Node && k.Reads >= next.V }
		if !slices.ContainsFunc(words, reads) {
			return fmt.Errorf("%w: %s has not stated that its program reads rule sets of version %d", ErrForbidden, m.Name, next.V)
		}
	}
	return nil
}
