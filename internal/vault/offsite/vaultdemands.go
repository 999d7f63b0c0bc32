package offsite

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/history"
	"holdfast/vault/segments"
)

// This file finds the plan's Demands.

// growth is what a snapshot needs, and no earlier one of its lane that is not deleted.
type growth struct {
	link    history.Link
	numbers ledger.Numbers
}

// origin is a needed segment with the entry that has introduced it.
type origin struct{ segment, entry ident.CID }

// grow adds a snapshot's set to what its lane has needed so far, and returns what is new.
func grow(sofar ledger.Numbers, set ledger.Set) ledger.Numbers {
	own := ledger.Numbers{}
	own.AddSet(set)
	added := own.Minus(sofar)
	sofar.AddAll(added)
	return added
}

func demandsOf(ctx context.Context, s *vault.Session, all []growth, origins map[place]origin) (map[ident.CID]demand, error) {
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
					d.Segments = append(d.Segments, origins[place{lane, number}].segment)
				}
			}
			if lane != g.link.Entry.Lane {
				d.Lenders = append(d.Lenders, origins[place{lane, spans.End() - 1}].entry)
			}
		}
		demands[g.link.CID] = d
	}
	return demands, nil
}
