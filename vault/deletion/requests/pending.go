package requests

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/holders"
)

// PendingFor returns the open request that leads to a change for one of some operators. In a vault without guardians
// that is the one for the first guardians. Of several it returns none, since one of them may be a thief's.
func PendingFor(cases []Case, ch ledger.Charter, operators ...ident.PublicKey) holders.Pending {
	var found []holders.Pending
	for _, k := range cases {
		next, ok := k.Successor(ch)
		if !ok || !k.State.Open() || k.Request.Rescues() {
			continue
		}
		n := k.Next(ch)
		p := holders.Pending{Request: k.ID(), Missing: n.Missing, Undecided: n.Undecided, Passed: n.Step == StepRun}
		p.Due, _ = k.CoolsUntil(ch)
		if ledger.Appoints(ch, next) {
			for _, g := range next.Guardians {
				p.Appoints = append(p.Appoints, g.Name)
			}
		}
		if p.Appoints != nil || slices.ContainsFunc(operators, func(o ident.PublicKey) bool {
			was, _ := ch.Member(o)
			is, _ := next.Member(o)
			return was.Node != is.Node || ch.Admits(o) != next.Admits(o)
		}) {
			found = append(found, p)
		}
	}
	if len(found) != 1 {
		return holders.Pending{}
	}
	return found[0]
}

// WithPending adds the owner's request to departures whose remedy has to wait. Only then does it call list, and a
// list that fails leaves the request unknown.
func WithPending(departures []holders.End, ch ledger.Charter, list func() ([]Case, error)) []holders.End {
	if len(departures) == 0 || !departures[0].Remedy.Waits && !departures[0].Remedy.Unguarded {
		return departures
	}
	var operators []ident.PublicKey
	for _, s := range departures[0].Remedy.Steps {
		operators = append(operators, s.Old, s.New)
	}
	cases, _ := list()
	departures[0].Remedy.Pending = PendingFor(cases, ch, operators...) // all share one remedy
	return departures
}
