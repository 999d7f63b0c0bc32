package health

import (
	"slices"

	"holdfast/recovery/keptkit"
	"holdfast/vault"
	"holdfast/vault/replica/history"
	"holdfast/vault/status"
)

// This file holds when sound data is still not called safe, because this machine could take it along.

// KitCondition qualifies every promise while the disk with this machine's keys may have the only kit.
const KitCondition = "this holds only once the kit is printed"

// findKit notes whether the vault's only kit may be on this machine, and what that means for a store's margin.
func findKit(s *vault.Session, st *status.Status) {
	find := keptkit.Find
	if hasMadeVault(s) { // to any other machine, a kit has been brought from elsewhere
		find = keptkit.FindAll
	}
	st.OnlyHere.Kit = len(find(s.Replica.Home, s.Replica.Vault()).Files) > 0
	if st.Places != nil {
		st.Places.NeedsKitCopy = st.OnlyHere.Kit && len(s.Replica.Charter().Guardians) == 0
	}
}

// hasMadeVault reports whether no other device was enrolled before this one.
func hasMadeVault(s *vault.Session) bool {
	own := s.Replica.History.Grants[s.Replica.Profile.Device.Public()]
	return !slices.ContainsFunc(s.Replica.History.Devices(), func(d history.Device) bool { return d.Grant.Issued < own.Issued })
}

// IsCalledSafe reports whether a good verdict may have the word. It follows CountCopies.
//
// SPEC: No verdict says "safe" while the only kit may lie on this machine, or while every node runs on it and no copy counts.
func IsCalledSafe(st status.Status) bool { return SafetyOf(st.OnlyHere, st.Places) == Safe }

// Safety says how far sound data depends on one machine.
type Safety string

// The degrees of safety, from the best.
const (
	Safe         Safety = "safe"
	Copied       Safety = "copied"      // only an off-site copy survives the store's machine
	CopyBehind   Safety = "copy_behind" // that copy lacks the newest data
	NeedsKit     Safety = "needs_kit"   // the only kit may lie on this machine
	OnOneMachine Safety = "one_machine"
)

// SafetyOf takes the fields of a status after CountCopies. Places is nil for a vault without a store.
func SafetyOf(here status.OnlyHere, p *status.Places) Safety {
	needsMachine := p != nil && p.NeedsMachine
	switch {
	case here.Nodes, needsMachine && !p.CopySurvives:
		return OnOneMachine
	case here.Kit:
		return NeedsKit
	case !needsMachine:
		return Safe
	case !p.CopyLacksSince.IsZero():
		return CopyBehind
	}
	return Copied
}

// SurvivesMachine reports whether all data could be recovered after the loss of that machine.
func (s Safety) SurvivesMachine() bool { return s == Safe || s == Copied }

func needsStore(st status.Status) bool { return st.Places != nil && st.Places.NeedsMachine }

// SafeLabel begins a good verdict.
func SafeLabel(st status.Status) string {
	switch {
	case IsCalledSafe(st):
		return "safe: "
	case needsStore(st): // its margin says so
		return ""
	case st.OnlyHere.Nodes:
		return "all nodes on this machine: "
	}
	return "kit still here: "
}
