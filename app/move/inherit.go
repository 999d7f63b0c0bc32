package move

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"holdfast/app/invite"
	"holdfast/app/setup"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/guardian"
)

// This file holds what the plan of a new vault takes from the old one, where no flag or answer says otherwise.

// InheritTimes gives a plan the old vault's value for each waiting time that it lacks.
func InheritTimes(p *setup.Plan, old ledger.Charter) {
	r := Rules(old)
	for i, was := range [...]time.Duration{
		setup.Retention: r.Retention, setup.Cooling: r.Cooling, setup.Trash: r.Trash, setup.Expiry: time.Duration(r.Expiry.After) * time.Second,
	} {
		p.Times[i] = cmp.Or(p.Times[i], fmt.Sprintf("%ds", was/time.Second))
	}
}

// GuardsOperators reports whether the new vault's guardians approve each new operator.
func GuardsOperators(p *setup.Plan, old ledger.Charter) bool {
	wasLeftOpen := !old.GuardedMembers && len(old.Guardians) > 0
	return len(p.People) > 0 && !wasLeftOpen
}

// InheritOptions adds to the options of a plan the rules about which set-up asks nothing.
func InheritOptions(c vault.CreateOptions, p *setup.Plan, old ledger.Charter) vault.CreateOptions {
	c.GuardedMembers = GuardsOperators(p, old)
	if c.Expiry.After > 0 && old.Expiry.After > 0 {
		c.Expiry.Newer = old.Expiry.Newer
	}
	return c
}

// Keeping says what can become of the old vault's guardians. None is dropped unless the owner says so.
type Keeping int

// The cases.
const (
	NoneToKeep Keeping = iota + 1 // the old vault has none, or the request has decided
	CanKeep                       // this machine has the public files of all
	LacksFiles                    // the owner must name the guardians anew, or do without
)

// OldGuardians are the guardians of the vault that a move leaves.
type OldGuardians struct {
	Known   []guardian.Public // whose public files this machine has noted
	Unknown []string          // the names of the others
	charter ledger.Charter
}

// OldGuardians looks up those of a charter.
func (m *Move) OldGuardians(old ledger.Charter) OldGuardians {
	all := OldGuardians{charter: old}
	for _, g := range old.Guardians {
		if p, err := (invite.Machine{Home: m.Home}).Public(g.Name, g.Key); err == nil {
			all.Known = append(all.Known, p)
		} else {
			all.Unknown = append(all.Unknown, g.Name)
		}
	}
	return all
}

// Keeping returns the case of a request.
func (g OldGuardians) Keeping(r setup.Request) Keeping {
	switch {
	case len(r.Guardians) > 0, r.NoGuardians, len(g.charter.Guardians) == 0:
		return NoneToKeep
	case len(g.Unknown) > 0:
		return LacksFiles
	}
	return CanKeep
}

// StayAsTheyAre reports whether all can be kept, and a request says nothing about guardians.
func (g OldGuardians) StayAsTheyAre(r setup.Request) bool {
	hasFlags := len(r.Guardians) > 0 || r.NoGuardians || r.Threshold != 0
	return !hasFlags && len(g.Unknown) == 0
}

// Keep gives a plan the known guardians, and the old threshold unless it has one.
func (g OldGuardians) Keep(p *setup.Plan) {
	p.People, p.Threshold = g.Known, cmp.Or(p.Threshold, int(g.charter.Threshold))
}

// KeepThreshold gives a plan that names the same guardians the old threshold, unless it has one.
func (g OldGuardians) KeepThreshold(p *setup.Plan) {
	isNew := func(person guardian.Public) bool { return IsNewGuardian(person, g.charter) }
	if len(p.People) == len(g.charter.Guardians) && !slices.ContainsFunc(p.People, isNew) {
		p.Threshold = cmp.Or(p.Threshold, int(g.charter.Threshold))
	}
}

// IsNewGuardian reports whether the old vault did not have a guardian.
func IsNewGuardian(p guardian.Public, old ledger.Charter) bool {
	return !slices.ContainsFunc(old.Guardians, func(g ledger.Guardian) bool { return g.Key == p.Key })
}
