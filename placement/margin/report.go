package margin

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/store/seats"
)

// This file holds the rule of when a margin needs a person, and which command mends it.

// Level says whether a margin needs a person. The zero value says that no margin was counted.
type Level string

// The levels.
const (
	Whole    Level = "whole"    // no loss that reduces it has lasted
	Reduced  Level = "reduced"  // a number has been reduced for longer than the grace
	Critical Level = "critical" // one more loss ends what that number is about, or it has ended
)

// NeedsPerson reports whether the level is a warning or an alarm.
func (l Level) NeedsPerson() bool { return l == Reduced || l == Critical }

// Mend is what a vault's owner does about a margin if the lost nodes do not come back.
type Mend string

// The ways to mend a margin.
const (
	AskStatus Mend = "status" // only the owner's machine can choose the step
	Follow    Mend = "follow" // replace members as the closed network's list allows
	Renew     Mend = "renew"  // give members new vote keys
	Admit     Mend = "admit"  // the operators admit a server, and the members do the rest
	Await     Mend = "await"  // too few members answer for a change, but some may return
	Move      Mend = "move"   // too few members are left to change the vault
)

// Command returns the owner's command.
func (m Mend) Command() remedy.Remedy {
	switch m {
	case Follow:
		return remedy.Command{"vault", "change", "--follow-network", "--phrase-file", "KIT"}.Step()
	case Renew:
		return remedy.Command{"vault", "change", "--renew", "--phrase-file", "KIT"}.Step()
	case Move:
		return remedy.Command{"vault", "move"}.Step()
	default:
		return remedy.Command{"status"}.Step()
	}
}

// Report is a margin with its judgement.
type Report struct {
	Margin
	Level Level `json:"margin_level"` // whole, reduced or critical
	Mend  Mend  `json:"-"`

	Missing string `json:"missing_members,omitempty"` // their names, in words, if no backup is possible
}

// String is Margin.String, and names the members without whom no backup is possible.
func (r Report) String() string { return r.without(r.Missing) }

// LacksQuorum reports whether no change of the vault can pass before some nodes return.
func (r Report) LacksQuorum() bool { return r.Mend == Await || r.Mend == Move }

// Findings are the losses that an owner or a node has found.
type Findings struct {
	Now     Losses
	Lasting Losses // those of Now that have outlasted the grace, or will not end by themselves
	Closed  bool   // the vault is in a closed network
}

// Judge counts the margin that is left now. Only lasting losses decide its level, so a restart raises no alarm.
//
// SPEC: A number that has been reduced for longer than the grace is a warning.
func (v Vault) Judge(f Findings) Report {
	r := Report{Margin: v.After(f.Now), Level: Whole}
	if r.BackupsStopAfter == 0 && !v.IsOneStore() {
		r.Missing = v.namesOf(f.Now.Nodes())
	}
	if v.awaitsAnswers(f.Now) {
		r.Mend = Await
	}
	hasLosses := len(f.Lasting.Nodes()) > 0 || f.Lasting.Shards != nil
	if !hasLosses || v.Custody.Len() == 0 || v.IsOneStore() {
		return r
	}
	whole, left := v.After(Losses{}), v.After(f.Lasting)
	if v.lostOperators(f.Lasting.Down) > 0 && len(v.stores()) == 0 { // what was written since has never had all its shards
		whole.DataGoneAfter = max(whole.DataGoneAfter, v.ofNewData(v.Charter.Operators()))
	}
	levels := []Level{levelOf(left.BackupsStopAfter, whole.BackupsStopAfter), levelOf(left.DataGoneAfter, whole.DataGoneAfter)}
	for _, level := range []Level{Reduced, Critical} {
		if slices.Contains(levels, level) {
			r.Level, r.Mend = level, v.mend(f)
		}
	}
	return r
}

// namesOf lists the members among some nodes.
func (v Vault) namesOf(nodes []ident.PublicKey) string {
	var names []string
	for _, m := range v.Charter.Members {
		if slices.Contains(nodes, m.Node) {
			names = append(names, visible.Name(m.Name))
		}
	}
	slices.Sort(names)
	return prose.Some(names)
}

func levelOf(left, whole int) Level {
	switch {
	case left >= whole:
		return Whole
	case left <= 1:
		return Critical
	}
	return Reduced
}

func (v Vault) mend(f Findings) Mend {
	l, members := f.Lasting, len(v.Charter.Members)
	switch {
	case v.membersWithout(l.Down) < v.Charter.Quorum():
		return Move
	case v.awaitsAnswers(f.Now):
		return Await
	case v.Charter.Follows() && v.membersWithout(l.Voteless) >= v.Charter.Quorum():
		return Admit
	case len(l.Voteless) > 0:
		return Renew
	case v.Charter.Number > 1 && len(v.Charter.Guardians) == 0: // the words may have spent their replacement
		return AskStatus
	case f.Closed && v.membersWithout(slices.Concat(l.Down, l.Leaving)) < members:
		return Follow
	}
	return AskStatus
}

// awaitsAnswers reports whether no change can pass before nodes return. A rescue needs no quorum.
func (v Vault) awaitsAnswers(now Losses) bool {
	needsRescue := v.membersWithout(now.Voteless) < v.Charter.Quorum()
	return !needsRescue && v.membersWithout(slices.Concat(now.Down, now.Voteless)) < v.Charter.Quorum()
}

// IsOneStore reports whether all members are seats of one person's store. Its margin is told in disks.
func (v Vault) IsOneStore() bool {
	var zones []string
	for _, m := range v.Charter.Members {
		zones = append(zones, m.Zone)
	}
	return seats.InOneStore(zones)
}
