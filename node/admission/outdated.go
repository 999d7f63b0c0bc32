package admission

import (
	"slices"

	"holdfast/ledger"
)

// IsOutdated reports whether a vault has put another server or zone in the place of an admitted one since the
// admission. Admissions do not expire, and a thief may have the server that was replaced.
//
// SPEC: An admission is outdated once a later charter has put another server or zone in its place. A server that was rebuilt never returns.
func (a Admitted) IsOutdated(chain ledger.Chain) bool {
	var last ledger.Server
	var created int64 // a charter that is dated back counts as made with the one before
	wasNamed := false
	for _, ch := range chain.Since(chain.ID()) {
		created = max(created, ch.Created)
		s, ok := serverOf(ch.Servers(), a.Server)
		if !ok || s == last || IsStandIn(s) {
			continue
		}
		last = s
		wasNamed = wasNamed || s.Same(a.Server)
		if !wasNamed || s == a.Server {
			continue
		}
		isRebuilt := s.Node == a.Node && !s.Same(a.Server)
		if isRebuilt || created >= a.Since {
			return true
		}
	}
	return false
}

// serverOf returns the server in a list that has the operator of another.
func serverOf(list []ledger.Server, other ledger.Server) (ledger.Server, bool) {
	i := slices.IndexFunc(list, func(s ledger.Server) bool { return s.Operator == other.Operator })
	if i < 0 {
		return ledger.Server{}, false
	}
	return list[i], true
}

// Current returns the book without the admissions that are outdated in a vault, if that follows its operators.
func (b Book) Current(chain ledger.Chain) Book {
	if chain.Current().Follows() {
		b.Admitted = slices.DeleteFunc(slices.Clone(b.Admitted), func(a Admitted) bool { return a.IsOutdated(chain) })
	}
	return b
}
