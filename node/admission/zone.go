package admission

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds how a server's new zone gets into a charter.

// ChangesZone reports whether one server is described with two zones.
func ChangesZone(before, after ledger.Server) bool {
	return before.Same(after) && ledger.ZoneOf(before.Operator, before.Zone) != ledger.ZoneOf(after.Operator, after.Zone)
}

// StandIn returns what keeps a candidate's place while it changes its zone. Every reader refuses a step that admits
// the keys of a candidate again, so one step admits the stand-in, and the next the server. No one has the private
// half of the stand-in's vote key.
func StandIn(s ledger.Server) ledger.Server {
	s.Certified = ident.SumRaw(slices.Concat([]byte("stand-in for "), s.Operator[:], s.Node[:])).Hash()
	return s
}

// IsStandIn reports whether a server is a result of StandIn.
func IsStandIn(s ledger.Server) bool { return s == StandIn(s) }

// Meant returns the server whose admission a step needs to name another. That is the same one, except for the
// stand-in of a candidate that changes its zone.
func Meant(ch ledger.Charter, named ledger.Server) ledger.Server {
	candidate, _ := ch.Candidate(named.Operator)
	moved := named
	moved.Certified = candidate.Certified
	if IsStandIn(named) && ChangesZone(candidate, moved) {
		return moved
	}
	return named
}
