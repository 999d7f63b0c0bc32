package news

import (
	"slices"
	"time"

	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

// voidedAt reports whether a request became void while it waited, and when; the time is zero if no charter
// ended it. Members also call a request void that was carried out, vetoed or expired before the charter changed.
func (c Chronicle) voidedAt(k requests.Case) (at time.Time, voided bool) {
	if k.State != ledger.StateVoid || len(k.Vetoes) > 0 || len(k.Announced()) > 0 {
		return at, false
	}
	i := slices.IndexFunc(c.Charters[1:], func(ch ledger.Charter) bool { return ch.Prev == k.Request.Charter })
	if i < 0 {
		return at, true
	}
	prev, next := c.Charters[i], c.Charters[i+1]
	if wanted, ok := k.Successor(prev); ok && ledger.Upgrades(prev, wanted) && ledger.Upgrades(prev, next) {
		return at, false // the guardians' confirmations have made the request needless
	}
	asked, created := ledger.Time(k.Request.Clock), ledger.Time(next.Created)
	if at = created; at.Before(asked) { // a charter that has waited has the date of its request
		at = asked
	}
	return at, next.CID() != k.Request.Successor && created.Before(asked.Add(ledger.RequestLife))
}
