package requests

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// Free returns up to ledger.MaxTargets segments that a quorum of the members finds free
// if a request's targets go, without those that are to be left out. Each member is
// asked for the first of its list. What is certified leaves the lists: so who asks
// again, after a release, gets what comes next.
//
// SPEC: Members compute what is free from the reference sets; a request never names segments.
func Free(ctx context.Context, c poll.Council, request ident.CID, without map[ident.CID]bool) ([]ident.CID, error) {
	return FreeBy(ctx, c, c.Quorum(), request, without)
}

// FreeBy is free with what so many members find free, and not a quorum.
func FreeBy(ctx context.Context, c poll.Council, need int, request ident.CID, without map[ident.CID]bool) ([]ident.CID, error) {
	answers := poll.Ask(ctx, c, func(ctx context.Context, m poll.Seat) ([]ident.CID, error) {
		segments, _, err := m.Free(ctx, c.InForce.ID(), request, ident.CID{})
		return segments, err
	})
	if have := poll.Succeeded(answers); have < c.Quorum() {
		return nil, poll.TooFew(answers, have, c.Quorum())
	}
	return agreed(answers, need, without), nil
}

// agreed returns the segments that so many members name, in the order of the first
// member that names them.
func agreed(answers []poll.Answer[[]ident.CID], need int, without map[ident.CID]bool) []ident.CID {
	count := map[ident.CID]int{}
	for _, a := range answers {
		said := map[ident.CID]bool{}
		for _, id := range a.Value {
			if a.Err == nil && !said[id] {
				said[id] = true
				count[id]++
			}
		}
	}
	var out []ident.CID
	for _, a := range answers {
		for _, id := range a.Value {
			if count[id] >= need && !without[id] && len(out) < ledger.MaxTargets {
				out = append(out, id)
			}
			delete(count, id)
		}
	}
	return out
}
