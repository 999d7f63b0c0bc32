package node

import (
	"context"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/network/networkrpc"
	"holdfast/internal/network/overview"
)

// The page reloads every few seconds, so it keeps the other nodes' answers for a while, and waits only briefly for them.
const (
	surveyLasts = 30 * time.Second
	surveyWait  = 3 * time.Second
)

// participants is the page's part on a closed network.
type participants struct {
	Rows     []overview.Row // none in an open network
	Majority int
}

// participantsForPage returns a function that is safe for concurrent use.
func (n *Node) participantsForPage() func(context.Context) participants {
	var mu fan.LongLock
	var reports []networkrpc.Report
	var asked time.Time
	return func(ctx context.Context) participants {
		if n.keeper == nil || n.keeper.List() == nil {
			return participants{}
		}
		mu.Lock()
		defer mu.Unlock()
		l := n.keeper.List()
		if time.Since(asked) > surveyLasts || len(reports) < len(l.Nodes()) {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), surveyWait) // other readers get the result too
			defer cancel()
			reports, asked = n.keeper.Survey(ctx), time.Now()
		}
		return participants{overview.Of(l, n.keys.Cert.Operator, reports), l.Majority()}
	}
}
