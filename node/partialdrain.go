package node

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/drain"
	"holdfast/node/ledgerserver"
	"holdfast/node/release"
	"holdfast/node/upkeep"
	"holdfast/p2p"
	"holdfast/p2p/notice/partial"
	"holdfast/p2p/shardrpc"
)

const forecastPath = "/drain-forecast"

// assemblePartialDrain makes what leads this node's partial drains, and lets its members follow those of others.
func (n *Node) assemblePartialDrain(l *ledgerserver.Server) {
	g := drain.NewGiver(drain.GiverConfig{
		Dir: n.dir, Volume: n.volume, Charters: n.charters, Members: n.placerAt(l), Intent: n.policy.Intent, Changes: &n.changes,
		Self: directory{n}.Self, Search: directory{n}.Nodes, Known: n.host.Known, Room: n.roomAt, Drains: n.partialDrains, Tell: n.host.Tell,
		KeepsLog: n.moved.KeepsLog, MovedAfter: n.config.MovedAfter.Or(release.DefaultMovedAfter), Budget: n.config.DeletionBudget,
		Grace: upkeep.RepairRulesOf(n.config).After, Now: n.now, Log: n.log,
	})
	n.moved.PastDrains, n.takeover.Partial = g.PastDrains, n.partialDrains
	n.giver.Store(g)
}

// roomAt asks a node how many bytes its disks and quotas leave to a vault.
func (n *Node) roomAt(ctx context.Context, chain ledger.Chain, node ident.PublicKey) (int64, error) {
	info, err := n.holders.Holder(node, chain.ID(), shardrpc.Shown(chain.Charters())).Info(ctx)
	return info.Free, err
}

// ownPartialDrain is what this node announces. The host may ask before the node is assembled.
func (n *Node) ownPartialDrain() partial.Drain {
	if g := n.giver.Load(); g != nil {
		return g.Announced()
	}
	return partial.Drain{}
}

// partialDrains returns what the nodes announce, this one too. One that evicts the vault takes no offered shards either.
func (n *Node) partialDrains(vault ident.CID) partial.Drains {
	all := partial.Drains{}
	for _, node := range n.evicting(vault) {
		all[node] = partial.Drain{Active: true}
	}
	for _, one := range append(n.host.Known(), p2p.Node{Certificate: n.keys.Cert, Partial: n.ownPartialDrain()}) {
		if one.Partial.Active {
			all[one.Certificate.Node] = one.Partial
		}
	}
	return all
}

func (n *Node) serveForecast(w http.ResponseWriter, r *http.Request) {
	size, err := strconv.ParseInt(r.URL.Query().Get("size"), 10, 64)
	if err != nil || size < 0 {
		http.Error(w, "size must be a number of bytes", http.StatusBadRequest)
		return
	}
	f, err := n.giver.Load().Forecast(r.Context(), size)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(f); err != nil {
		n.log.Debug("forecast not sent", "error", err)
	}
}

// ForecastDrain asks the node that runs in dir what a drain down to size bytes would do.
func ForecastDrain(ctx context.Context, dir string, size int64) (f drain.Forecast, _ error) {
	p, err := adminGetWithin(ctx, dir, fmt.Sprintf("%s?size=%d", forecastPath, size), doctorTimeout)
	if err != nil {
		return f, err
	}
	if err := json.Unmarshal(p, &f); err != nil {
		return f, fmt.Errorf("read forecast: %w", err)
	}
	return f, nil
}
