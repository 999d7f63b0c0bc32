package node

import (
	"context"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/traffic"
	"holdfast/node/upkeep"
	"holdfast/p2p/shardrpc"
	"holdfast/store/logs"
)

// LogStatus counts the logs of buckets that no certified shard holds yet. They are not audited.
type LogStatus struct {
	Files int64 `json:"files"` // one for each log
	Bytes int64 `json:"bytes"` // their size
}

func (n *Node) logKeeper() *upkeep.LogKeeper {
	grace := upkeep.RepairRulesOf(n.config).After
	return &upkeep.LogKeeper{
		Volume: n.volume, Charters: n.charters, Keys: n.keys, Intent: n.policy.Intent,
		Wait: grace / 10, Grace: grace, Now: n.now, Log: n.log,
		Give: func(ctx context.Context, chain ledger.Chain, node ident.PublicKey, name logs.Name, file []byte) error {
			return n.throttle.Send(ctx, chain.ID(), traffic.ClassRepair, int64(len(file)), func() error {
				return n.holders.Handover(ctx, node, chain.ID(), shardrpc.Shown(chain.Charters()), name, file)
			})
		},
		List: func(ctx context.Context, chain ledger.Chain, node ident.PublicKey, q logs.Query) (logs.Listing, error) {
			return n.holders.Logs(node, chain.ID(), shardrpc.Shown(chain.Charters())).List(ctx, q)
		},
	}
}

func (n *Node) runLogs(g *bg.Group) {
	rests := bg.RestsWhile(&n.changes, n.logs.IsIdle)
	n.runLoop(g, "cover logs", upkeep.LogsEvery, n.logs.Cover, rests)
	n.runLoop(g, "hand logs over", upkeep.LogsEvery, n.logs.HandOver, rests)
}

func logGauges() []gauge {
	return []gauge{
		plain("holdfast_logs_uncovered", "Logs of buckets that are in no commit yet.", func(s Status) float64 { return float64(s.Logs.Files) }),
		plain("holdfast_logs_uncovered_bytes", "Bytes of the logs that are in no commit yet.", func(s Status) float64 { return float64(s.Logs.Bytes) }),
	}
}
