package requests

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// HalfTakenBack reports whether of each request a release is half taken back.
func HalfTakenBack(ctx context.Context, c poll.Council, releases map[ident.CID][]ident.CID) bool {
	for _, asked := range releases {
		asked = asked[:min(len(asked), ledger.MaxStates)]
		undone, most := make([]int, len(asked)), 0
		for _, st := range c.ReleaseStates(ctx, asked) {
			for i := range st.States {
				if st.States[i].State == ledger.ReleaseUndone {
					undone[i]++
					most = max(most, undone[i])
				}
			}
		}
		if n := len(c.InForce.Members); most <= n-ledger.Proven(n) {
			return false
		}
	}
	return len(releases) > 0
}
