package upkeep

import (
	"context"
	"maps"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p"
)

// This file holds the rule of when a steward looks for work ahead of time: a node can take shards again, or a
// device asks. Neither shortens a grace or a turn, and neither uses up the events of events.go.
//
// SPEC: Between two rounds, a member follows at most eight returns of each operator and eight requests for each vault.

// returns finds the nodes that have returned. The zero value is ready for use.
type returns struct {
	mu    sync.Mutex
	taken map[ident.PublicKey]int // by operator, since the last round

	// Only the loop uses these.
	runs  map[ident.PublicKey]int64 // of the nodes that took shards at the last tick
	ticks int                       // since the last return or request, from 1; 0 before the first
}

// among returns the nodes that take shards, and have been restarted or did not take any at the last tick.
// It also returns those of which wasSilent is true.
func (r *returns) among(nodes []p2p.Node, wasSilent func(p2p.Node) bool) (back []ledger.NodeCertificate) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.taken == nil {
		r.taken = map[ident.PublicKey]int{}
	}
	runs, operators := map[ident.PublicKey]int64{}, map[ident.PublicKey]bool{}
	for _, n := range nodes {
		if n.Seen.IsZero() || n.State != p2p.Serving || n.Space <= 0 {
			continue
		}
		c := n.Certificate
		runs[c.Node] = n.Run
		run, took := r.runs[c.Node]
		hasReturned := !took || run != n.Run || wasSilent(n)
		if hasReturned && r.taken[c.Operator] < mostEvents {
			back, operators[c.Operator] = append(back, c), true
		}
	}
	for operator := range operators {
		r.taken[operator]++
	}
	r.runs = runs
	return back
}

// newRound gives every operator its full share again.
func (r *returns) newRound() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.taken = nil
}

// lookIsDue counts a tick. One look is too few: a member that has just started must catch up first, and what a
// node has said of its room is believed for half a minute.
func (r *returns) lookIsDue(happened bool) bool {
	if happened {
		r.ticks = 1
	} else if r.ticks > 0 {
		r.ticks++
	}
	return slices.Contains([]int{1, 2, 3, 5, 8}, r.ticks)
}

// Request has a vault audited and repaired within seconds, because one of its devices asks for that.
func (a *Auditor) Request(vault ident.CID) { a.requests.add(vault) }

// followRejoins catches up with the members that are back after a silence, whether or not they can take shards.
func (a *Auditor) followRejoins() {
	if a.Rejoined == nil {
		return
	}
	for _, vault := range a.Rejoined(a.Known()) {
		a.rejoins.add(vault)
	}
	for _, vault := range a.rejoins.take() {
		a.CatchUp(vault)
	}
}

// followReturns wakes the steward after a return or a request.
func (a *Auditor) followReturns(ctx context.Context) error {
	if a.Steward == nil {
		return nil
	}
	back, toAudit, err := a.findReturns(ctx)
	if err != nil {
		return err
	}
	for vault, nodes := range back {
		a.Steward.retryWith(vault, nodes)
	}
	for _, vault := range a.requests.take() {
		a.Steward.retryAll(vault)
		a.CatchUp(vault)
		toAudit[vault] = true
	}
	if a.returns.lookIsDue(len(back)+len(toAudit) > 0) {
		a.Steward.loop.Trigger()
	}
	if len(toAudit) == 0 {
		return nil
	}
	a.Observe(ctx, a.Known())
	return a.networks.Each(ctx, slices.Collect(maps.Keys(toAudit)), a.audit)
}

// findReturns lists the nodes that have returned, by the vaults that admit them. Doubted are the vaults whose last audit
// has missed one of these nodes. It gets no shard there before the next audit.
func (a *Auditor) findReturns(ctx context.Context) (back map[ident.CID][]ledger.NodeCertificate, doubted map[ident.CID]bool, err error) {
	back, doubted = map[ident.CID][]ledger.NodeCertificate{}, map[ident.CID]bool{}
	own := a.Steward.Directory.Self()
	own.Seen = a.Steward.Now()
	known := append(a.Known(), own)
	err = a.Volume.Use(ctx, func(p *volume.Stores) error {
		nodes := a.returns.among(known, func(n p2p.Node) bool { return p.Board.Seen(n.Certificate.Node, n.Seen) })
		if len(nodes) == 0 {
			return nil
		}
		for _, vault := range p.Member.All() {
			charter, err := p.Member.Charter(vault)
			if err != nil {
				continue // the round reports it
			}
			for _, c := range nodes {
				if !charter.Admits(c.Operator) {
					continue
				}
				back[vault] = append(back[vault], c)
				if h, holds := p.Board.Holder(vault, c.Node); holds && h.State != ledger.HolderOK {
					doubted[vault] = true
				}
			}
		}
		return nil
	})
	return back, doubted, err
}

// retryWith ends the pauses of some nodes, and those of the vault's segments, which may have failed for lack of them.
func (w *Steward) retryWith(vault ident.CID, nodes []ledger.NodeCertificate) {
	w.endPauses(vault, func(key ident.PublicKey) bool {
		return slices.ContainsFunc(nodes, func(c ledger.NodeCertificate) bool { return c.Node == key || c.Operator == key })
	})
}

// retryAll ends all pauses of a vault.
func (w *Steward) retryAll(vault ident.CID) {
	w.endPauses(vault, func(ident.PublicKey) bool { return true })
}

// endPauses ends the pauses of a vault's segments, and of the chosen nodes and operators. After a slow failure it
// ends none: an operator could otherwise hold up the crew for hours, restart, and be chosen again.
func (w *Steward) endPauses(vault ident.CID, chosen func(nodeOrOperator ident.PublicKey) bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.Now().Sub(w.queue(vault).failedSlowly) < w.Rules.After {
		return
	}
	for at := range w.segmentBackoff {
		if at.vault == vault {
			delete(w.segmentBackoff, at)
		}
	}
	for at := range w.targetBackoff {
		if at.vault == vault && chosen(at.node) {
			delete(w.targetBackoff, at)
		}
	}
	for at, pause := range w.operatorPause {
		if at.vault == vault && chosen(at.operator) && !pause.slow {
			delete(w.operatorPause, at)
		}
	}
}
