package follow

import (
	"cmp"
	"slices"

	"holdfast/ledger"
	"holdfast/store/seats"
)

// This file holds which seats of one person's store go to other operators. A handover is a replacement like any
// other, under the same rules of the ledger.

// handovers returns one item for each operator that could take a seat, besides those that other items need.
func (f Facts) handovers(due []Item) (all []Item) {
	ch := f.Chain.Current()
	isDue := func(m ledger.Member) bool {
		return slices.ContainsFunc(due, func(i Item) bool { return i.Key == m.Operator && i.Kind != Renew && !i.Declined })
	}
	staying := slices.DeleteFunc(slices.Clone(ch.Members), isDue)
	takers := len(f.takers(due)) - (len(ch.Members) - len(staying))
	for _, m := range seats.ToHandOver(staying, f.nameAndZone) {
		if len(all) < takers && !slices.Contains(f.Declined, m.Operator) {
			all = append(all, Item{Operator: Operator{m.Operator, m.Name}, Kind: HandsOver})
		}
	}
	return all
}

// takers lists the operators that could take a place: newcomers first, then admitted ones without a seat.
func (f Facts) takers(due []Item) []Item {
	ch := f.Chain.Current()
	all := slices.DeleteFunc(slices.Clone(due), func(i Item) bool { return i.Kind != Arrives || i.Declined })
	for _, o := range f.Participants {
		if _, seat := ch.Member(o.Key); o.Votes() && ch.Admits(o.Key) && !seat && !f.isStoreSeat(o.Name) {
			all = append(all, Item{Operator: Operator{o.Key, o.Name}})
		}
	}
	return all
}

// nameAndZone prefers the zone of the node's certificate, since a seat may have moved to another disk.
func (f Facts) nameAndZone(m ledger.Member) (name, zone string) {
	if !f.isStoreSeat(m.Name) {
		return m.Name, ""
	}
	cert, _ := f.nodeOf(m.Operator)
	return m.Name, cmp.Or(cert.Zone, m.Zone)
}

func (f Facts) isStoreSeat(name string) bool {
	return seats.IsName(name) && seats.IsNetwork(f.Chain.Current().Network)
}

// HandedOver returns the seats of a store that have left a vault since one of its charters.
func HandedOver(chain ledger.Chain, since ledger.Charter) (all []ledger.Member) {
	for _, m := range since.Members {
		_, own := seats.ParseZone(m.Zone)
		if _, stays := chain.Current().Member(m.Operator); own && !stays {
			all = append(all, m)
		}
	}
	return all
}
