package offsite

import (
	"cmp"
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file finds the plan's Demands.

// growth is what a snapshot needs, and no earlier one of its lane that is not deleted.
type growth struct {
	link    history.Link
	numbers ledger.Numbers
}

// origin is a needed segment with the entry that has introduced it.
type origin struct {
	number         int64
	segment, entry ident.CID
}

// origins has those of each lane, by ascending number.
type origins map[ident.PublicKey][]origin

func (o origins) search(at place) (int, bool) {
	return slices.BinarySearchFunc(o[at.lane], at.number, func(one origin, number int64) int { return cmp.Compare(one.number, number) })
}

// add reports whether the number is new. It is quick if numbers come in their order.
func (o origins) add(lane ident.PublicKey, one origin) bool {
	i, known := o.search(place{lane, one.number})
	if !known {
		o[lane] = slices.Insert(o[lane], i, one)
	}
	return !known
}

func (o origins) of(at place) origin {
	if i, known := o.search(at); known {
		return o[at.lane][i]
	}
	return origin{}
}

// grow adds a snapshot's set to what its lane has needed so far, and returns what is new.
func grow(sofar ledger.Numbers, set ledger.Set) ledger.Numbers {
	own := ledger.Numbers{}
	own.AddSet(set)
	added := own.Minus(sofar)
	sofar.AddAll(added)
	return added
}

func demandsOf(ctx context.Context, s *vault.Session, all []growth, from origins) (map[ident.CID]demand, error) {
	demands := make(map[ident.CID]demand, len(all))
	for _, g := range all {
		isPartial, err := segments.IsPartial(ctx, s.Replica, g.link)
		if err != nil {
			return nil, err
		}
		d := demand{Clock: g.link.Entry.Clock, IsCheckpoint: isPartial}
		for lane, spans := range g.numbers {
			for _, span := range spans {
				for number := span.First; number < span.End(); number++ {
					d.Segments = append(d.Segments, from.of(place{lane, number}).segment)
				}
			}
			if lane != g.link.Entry.Lane {
				d.Lenders = append(d.Lenders, from.of(place{lane, spans.End() - 1}).entry)
			}
		}
		demands[g.link.CID] = d
	}
	return demands, nil
}
