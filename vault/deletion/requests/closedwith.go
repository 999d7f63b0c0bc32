package requests

import (
	"context"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// maxExplained bounds the requests that one refusal is held against.
const maxExplained = 64

// ClosedWith adds to segments that members call closing what they have closed by the same releases:
// what the requests free that free one of them, whatever has become of these. A member that has
// consented for nothing refuses all of it, and f+1 others would let the writer do without it.
func ClosedWith(ctx context.Context, c poll.Council, cases []Case, named []ident.CID) []ident.CID {
	known, left := map[ident.CID]bool{}, map[ident.CID]bool{}
	for _, id := range named {
		known[id], left[id] = true, true
	}
	all, asked := slices.Collect(maps.Keys(known)), 0
	for _, k := range cases {
		if k.Request.Kind == ledger.RequestCharter {
			continue
		}
		if asked++; len(left) == 0 || asked > maxExplained || ctx.Err() != nil {
			break
		}
		segments, err := FreeBy(ctx, c, c.InForce.Faults()+1, k.Request.CID(), nil)
		if err != nil || !slices.ContainsFunc(segments, func(id ident.CID) bool { return left[id] }) {
			continue // the next refusal names more
		}
		for _, id := range segments {
			if delete(left, id); !known[id] {
				known[id], all = true, append(all, id)
			}
		}
	}
	return all
}
