package succession

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/admission"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/poll"
)

// This file holds how a driver leaves out the steps that cannot get a mandate. It asks each node once for all
// vaults, so an admission that lacks a quorum for months costs next to nothing.

// supportCache remembers what nodes have said that their operators want.
type supportCache struct {
	mu    sync.Mutex
	nodes map[ident.PublicKey]*toldBy
	users map[ident.PublicKey]map[ident.CID]bool // by node: the vaults whose drives have used its answer
}

// toldBy is one node's answer. The fields below done are set when that is closed.
type toldBy struct {
	asked time.Time
	done  chan struct{}

	told     followrpc.Admissions
	answered bool
}

// entry returns a node's answer if it is young enough, or else an empty one that the caller has to fill.
func (c *supportCache) entry(node ident.PublicKey, vault ident.CID, now time.Time, life time.Duration) (t *toldBy, isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nodes == nil {
		c.nodes = map[ident.PublicKey]*toldBy{}
		c.users = map[ident.PublicKey]map[ident.CID]bool{}
	}
	t = c.nodes[node]
	isNew = t == nil || now.Sub(t.asked).Abs() >= life
	if isNew {
		maps.DeleteFunc(c.nodes, func(_ ident.PublicKey, old *toldBy) bool { return now.Sub(old.asked).Abs() > time.Hour })
		maps.DeleteFunc(c.users, func(node ident.PublicKey, _ map[ident.CID]bool) bool { return c.nodes[node] == nil })
		t = &toldBy{asked: now, done: make(chan struct{})}
		c.nodes[node] = t
	}
	if c.users[node] == nil {
		c.users[node] = map[ident.CID]bool{}
	}
	c.users[node][vault] = true
	return t, isNew
}

// drop forgets a node's answer, and returns the vaults that have used it.
func (c *supportCache) drop(node ident.PublicKey) []ident.CID {
	c.mu.Lock()
	defer c.mu.Unlock()
	vaults := slices.Collect(maps.Keys(c.users[node]))
	delete(c.nodes, node)
	delete(c.users, node)
	return vaults
}

// told returns what a node has said within a quarter of a turn; false if it has not answered.
func (d *drive) told(ctx context.Context, node ident.PublicKey) (followrpc.Admissions, bool) {
	if node == d.Self.Node {
		return d.Book().Told(), true
	}
	t, isNew := d.support.entry(node, d.chain.ID(), d.Now(), d.turnLength()/4)
	if isNew {
		limited, cancel := context.WithTimeout(ctx, min(poll.AskLimit, d.turnLength()/2))
		told, err := d.Nodes.Admissions(limited, node, false)
		cancel()
		t.told = told
		t.answered = err == nil
		close(t.done)
	}
	select {
	case <-t.done:
		return t.told, t.answered
	case <-ctx.Done():
		return followrpc.Admissions{}, false
	}
}

// answers is what nodes have told, by their keys. A node that has not answered is missing.
type answers map[ident.PublicKey]followrpc.Admissions

// askSupport asks the members, and the servers that some steps name.
func (d *drive) askSupport(ctx context.Context, steps []planned) answers {
	var nodes []ident.PublicKey
	for _, m := range d.charter.Members {
		nodes = append(nodes, m.Node)
	}
	for _, p := range steps {
		for _, s := range named(d.charter, p.Step) {
			nodes = append(nodes, s.Node)
		}
	}
	slices.SortFunc(nodes, ident.PublicKey.Compare)
	var mu sync.Mutex
	all := answers{}
	fan.Each(slices.Compact(nodes), fan.All, func(node ident.PublicKey) {
		if told, ok := d.told(ctx, node); ok {
			mu.Lock()
			defer mu.Unlock()
			all[node] = told
		}
	})
	return all
}

// named returns the servers that a step brings in, or gives a vote.
func named(ch ledger.Charter, step ledger.Step) []ledger.Server {
	if c, ok := ch.Candidate(step.In); ok {
		return []ledger.Server{c}
	}
	return step.Servers
}

// supported returns the steps that a quorum may endorse. Admissions come first as one step, since the charters
// are limited, and then one by one, since a liar may have promised its endorsement for one of them.
func (d *drive) supported(a answers, steps []planned) (kept []planned) {
	var together planned
	for _, p := range steps {
		if err := a.checkSupport(d.chain, p.Step); err != nil {
			d.noteFailure(p, err)
			continue
		}
		kept = append(kept, p)
		if p.Step.Kind != ledger.StepAdmit {
			continue
		}
		more := p
		more.Step.Servers = slices.Concat(together.Step.Servers, p.Step.Servers)
		slices.SortFunc(more.Step.Servers, func(x, y ledger.Server) int { return x.Operator.Compare(y.Operator) })
		more.wish.Due = later(p.wish.Due, together.wish.Due)
		if a.checkSupport(d.chain, more.Step) == nil {
			together = more
		}
	}
	if len(together.Step.Servers) > 1 {
		return slices.Insert(kept, 0, together)
	}
	return kept
}

// checkSupport returns nil if the servers of a step answer, and a quorum has the settings that it needs.
func (a answers) checkSupport(chain ledger.Chain, step ledger.Step) error {
	ch := chain.Current()
	for _, s := range named(ch, step) {
		if _, answered := a[s.Node]; !answered {
			return &ledger.Obstacle{Kind: ledger.AwaitsCandidate, By: s.Operator, Err: fmt.Errorf("%s does not answer", s.Name)}
		}
	}
	answering, willing := 0, 0
	for _, m := range ch.Members {
		told, answered := a[m.Node]
		if !answered {
			continue
		}
		answering++
		if chain.InBase(m) && wouldEndorse(told, ch, step) {
			willing++
		}
	}
	switch {
	case answering < ch.Quorum():
		return &ledger.Obstacle{Kind: ledger.AwaitsQuorum, Err: fmt.Errorf("only %d members answer", answering)}
	case willing < ch.Quorum():
		return &ledger.Obstacle{Kind: ledger.AwaitsOperators, Err: fmt.Errorf("only %d members want it", willing)}
	}
	return nil
}

// wouldEndorse reports whether an operator's settings allow a step.
func wouldEndorse(told followrpc.Admissions, ch ledger.Charter, step ledger.Step) bool {
	if step.Kind == ledger.StepExpel {
		return slices.Contains(told.Expelled, step.Out)
	}
	return !slices.ContainsFunc(step.Servers, func(s ledger.Server) bool {
		seat, _ := ch.Member(s.Operator)
		onlyRenews := step.Kind == ledger.StepMove && seat.Server() == s
		return !onlyRenews && !slices.Contains(told.Admitted, admission.Meant(ch, s))
	})
}
