package replica

import (
	"context"

	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// loneLockLimit is how long the body of an entry may take that perhaps only liars have locked. Going on without
// it is as safe as when those members are away.
const loneLockLimit = 5 * poll.WriteLimit

// lockedBody fetches the body of an entry that a member has locked.
func (rep *Replica) lockedBody(ctx context.Context, e ledger.Entry, m ledger.Member) ([]byte, error) {
	locks := 0
	for _, a := range rep.heard {
		if a.Err == nil && rep.History.OpenLock(a.Value, e.Lane).Entry == e.CID() {
			locks++
		}
	}
	if locks <= rep.chain.Liars() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, loneLockLimit)
		defer cancel()
	}
	return rep.bodyFirstOf(ctx, e.Body, m)
}
