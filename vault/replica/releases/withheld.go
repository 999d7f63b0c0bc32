package releases

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// A liar can withhold a second certificate of a request until the first release is undone. Members
// hold such a release back, but may never certify its undo. A release that came before the undo
// may be permanent, so only the members can tell the two apart.
//
// SPEC: It ignores a release if another one of the same request is undone and a quorum reports a
// state other than 2, until more than f members report state 2.

// weighWithheld asks the members about the remaining releases of undone requests, and reports
// whether a verdict has changed.
func weighWithheld(ctx context.Context, c poll.Council, r *Set, shown []poll.Answer[Shown]) (news bool) {
	undone := map[ident.CID]bool{}
	for _, one := range r.Certs {
		if one.TakenBack() {
			undone[one.Content.Request] = true
		}
	}
	var asked []ident.CID
	for id, one := range r.Certs {
		if one.Undo == nil && undone[one.Content.Request] {
			asked = append(asked, id)
		} else if one.Worth.Withheld {
			one.Worth.Withheld, news = false, true
		}
	}
	if poll.Succeeded(shown) < c.Quorum() {
		return news
	}
	slices.SortFunc(asked, ident.CID.Compare)
	for some := range slices.Chunk(asked, ledger.MaxStates) {
		said := c.ReleaseStates(ctx, some)
		for i, id := range some {
			confirm := 0
			for _, st := range said {
				if st.States[i].State == ledger.ReleaseCertified {
					confirm++
				}
			}
			w := &r.Certs[id].Worth
			withheld := len(said)-confirm >= c.Quorum() || w.Withheld && confirm <= c.InForce.Faults()
			w.Withheld, news = withheld, news || withheld != w.Withheld
		}
	}
	return news
}
