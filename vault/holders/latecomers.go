package holders

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/straggler"
	"holdfast/placement"
)

// This file holds how a commit begins without the nodes that hang, and takes them in when they answer after all.

// rollCall greets the known nodes of a search, and passes over those that hang once enough operators
// can take shards. It may run beside the session.
type rollCall struct {
	host       *p2p.Host
	stragglers *straggler.Watch
	operators  map[ident.PublicKey][]ident.PublicKey
	least      int
	takes      func(p2p.Node) bool
}

// StragglersOfCommit returns the watch that passes over holders which hang; nil if a safe margin needs them all.
func (s *Selector) StragglersOfCommit() *straggler.Watch {
	if s.Stragglers == nil || s.NeedsAll != nil && s.NeedsAll() {
		return nil
	}
	return s.Stragglers
}

// newRollCall returns nil if all nodes are to be waited for. A node that has moved is found only by waiting.
func (s *Selector) newRollCall(q p2p.Search) *rollCall {
	now, version := s.Options.Now(), s.Charter().V
	if s.Stragglers == nil || !q.Recent || !s.Contacts.WaitedLately(now) || s.StragglersOfCommit() == nil {
		return nil
	}
	return &rollCall{s.Host, s.Stragglers, q.Operators, s.leastOperators(), func(n p2p.Node) bool { return ObstacleOf(n, version, now) == "" }}
}

// run reports whether a known node has not answered, and none that is alive is among those.
func (c *rollCall) run(ctx context.Context) (missing bool) {
	var known []ident.PublicKey
	for _, nodes := range c.operators {
		known = append(known, nodes...)
	}
	round, takers := c.stragglers.Begin(), map[ident.PublicKey]bool{}
	defer round.End()
	alive := false
	for i, n := range fan.Out(known, func(node ident.PublicKey) p2p.Node {
		ctx, done := round.Ask(ctx, node)
		defer done()
		n, _ := c.host.Greet(ctx, node) // zero without an answer
		return n
	}) {
		if n.Signed.IsZero() {
			heard, _ := c.host.Life(known[i])
			missing, alive = true, alive || !heard.IsZero() && !c.stragglers.PassedOver(known[i])
		} else if c.takes(n) {
			takers[n.Certificate.Operator] = true
		}
		if len(takers) >= c.least {
			round.Suffice()
		}
	}
	return missing && !alive
}

// present returns the nodes of the operators that have answered by now.
func (c *rollCall) present() []p2p.Node {
	return slices.DeleteFunc(c.host.Greeted(), func(n p2p.Node) bool {
		_, sought := c.operators[n.Certificate.Operator]
		return !sought || c.stragglers.PassedOver(n.Certificate.Node)
	})
}

// nodesPresent returns the nodes that have answered the roll call, if some have not and a commit is safe
// without them. The search goes on meanwhile.
func (s *Selector) nodesPresent(ctx context.Context) ([]p2p.Node, bool) {
	v := s.survey
	if v == nil || v.roll == nil || v.charter != s.Charter().CID() {
		return nil, false
	}
	select {
	case <-v.called:
	case <-ctx.Done():
		return nil, false
	}
	if !v.missing || time.Since(v.begun) >= surveyFresh {
		return nil, false
	}
	nodes := v.roll.present()
	chosen, _ := s.NewPlacer([16]byte{}, nodes).choose(0)
	return nodes, len(slices.DeleteFunc(chosen, func(i int) bool { return i == placement.None })) >= s.MinShards()
}

// AdmitLatecomers lets a placer give the shards of later segments to nodes that answer only after it was made.
// Tell is called with each of them, from Place.
func (s *Selector) AdmitLatecomers(p *Placer, nodes []p2p.Node, tell func(p2p.Node)) {
	if s.survey == nil || s.survey.roll == nil {
		return
	}
	roll, candidate, seen := s.survey.roll, s.candidates(), map[ident.PublicKey]bool{}
	for _, n := range nodes {
		seen[n.Certificate.Node] = true
	}
	p.latecomers = func() {
		for _, n := range roll.present() {
			if !seen[n.Certificate.Node] {
				seen[n.Certificate.Node] = true
				p.admit(candidate(n))
				tell(n)
			}
		}
	}
}

// admit puts a candidate in the place of its silent stand-in, or last: placed segments refer to positions.
func (p *Placer) admit(c placement.Candidate) {
	if i := slices.IndexFunc(p.Candidates, func(o placement.Candidate) bool { return o.Node == c.Node || o.Node == c.Operator }); i >= 0 {
		p.Candidates[i] = c
	} else {
		p.Candidates = append(p.Candidates, c)
	}
	p.Candidates = placement.Bound(p.Candidates)
}

// noteWaited notes in the contacts that a search has waited for all nodes. An hour's precision saves most writes.
func noteWaited(waited int64, now time.Time) int64 {
	if now.Sub(ledger.Time(waited)).Abs() < time.Hour {
		return waited
	}
	return ledger.Millis(now)
}
