package node

import (
	"context"
	"sync"
	"time"

	"holdfast/internal/fan"
	"holdfast/node/admission"
	"holdfast/p2p/network/census"
	"holdfast/p2p/networkrpc"
)

// The page reloads every few seconds, so it keeps the other nodes' answers for a while, and waits only briefly for them.
const (
	surveyLasts = 30 * time.Second
	surveyWait  = 3 * time.Second
)

// networkPart is the page's part on a closed network.
type networkPart struct {
	Rows     []census.Row // none in an open network
	Majority int
	Waiting  []admission.Waiting
}

// participantsForPage returns a function that is safe for concurrent use.
func (n *Node) participantsForPage() func(context.Context) networkPart {
	var mu fan.LongLock
	var reports []networkrpc.Report
	var waiting []admission.Waiting
	var asked time.Time
	return func(ctx context.Context) networkPart {
		if n.keeper == nil || n.keeper.List() == nil {
			return networkPart{}
		}
		mu.Lock()
		defer mu.Unlock()
		l := n.keeper.List()
		if time.Since(asked) > surveyLasts || len(reports) < len(l.Nodes()) {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), surveyWait) // other readers get the result too
			defer cancel()
			var both sync.WaitGroup
			both.Go(func() { waiting = n.viewAdmissions(ctx).Waiting })
			reports, asked = n.keeper.Survey(ctx), time.Now()
			both.Wait()
		}
		return networkPart{census.Of(l, n.keys.Cert.Operator, reports, n.now()), l.Majority(), waiting}
	}
}
