package holders

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/networkrpc"
)

// This file holds the rule of what an owner is advised to do when operators leave. The advice is
// judged by the rules that members apply, so that following it is not refused.

// Remedy is the one change of the charter that lets the leaving operators go.
type Remedy struct {
	Steps     []Step // none if the vault needs an operator that is not there
	Waits     bool   // the guardians must approve it
	Unguarded bool   // it needs guardians, and the vault has none
	Closed    bool   // the network is closed, so the owner can follow its list

	Pending Pending // the request that the owner has made for it; zero if there is none
}

// Pending is an open request on the way to other operators: for the first guardians, or for the operators themselves.
type Pending struct {
	Request   string    // its ID
	Appoints  []string  // the first guardians, if it is for those
	Missing   int       // approvals
	Undecided []string  // the guardians who can give them
	Due       time.Time // when its cooling-off ends; zero before that has begun
	Passed    bool      // the owner can complete it now
}

// Step is the part of a Remedy that is about one operator.
type Step struct {
	Old      ident.PublicKey
	New      ident.PublicKey // zero if none takes its place; Old if another of its nodes does
	Name     string          // of New
	Seat     bool            // Old is a member
	Remove   bool            // Old is removed by name, since losing a seat would leave it admitted or it has none
	Stranger bool            // the vault does not admit New yet
}

// Limits of the search for operators that can take a place.
const (
	candidatesLimit = 5 * time.Second
	mostCandidates  = 32
)

// FindDepartures is Departures for the nodes that a host has met. Only if one of these leaves the vault
// does it look for others.
func FindDepartures(ctx context.Context, host *p2p.Host, chain ledger.Chain, now time.Time) []End {
	leavers := leaving(chain.Current(), host.Known())
	if len(leavers) == 0 {
		return nil
	}
	ctx, cancel := pace.Within(ctx, candidatesLimit)
	defer cancel()
	closed := make(chan bool, 1)
	go func() {
		_, err := networkrpc.Over(host).About(ctx, leavers[0].Node) // only nodes of a closed network answer
		closed <- err == nil
	}()
	_, _ = host.Nodes(ctx) // the nodes that answer in time are known afterwards
	all := Departures(chain, host.Known(), now)
	if <-closed && len(all) > 0 {
		all[0].Remedy.Closed = true
	}
	return all
}

// Departures lists the operators whose drains concern a vault's owner, with the remedy: a replacement,
// or else a removal that lowers no protection.
func Departures(chain ledger.Chain, nodes []p2p.Node, now time.Time) (all []End) {
	ch := chain.Current()
	leavers := leaving(ch, nodes)
	p := plan{chain: chain, now: now, next: ch, leavers: leavers, candidates: candidates(chain, nodes, now), remedy: &Remedy{}}
	p.next.Number, p.next.Vault, p.next.Prev = ch.Number+1, chain.ID(), ch.CID()
	for _, c := range leavers {
		if p.solve(c.Operator) {
			all = append(all, End{Kind: EndDeparture, Key: c.Operator, Name: NameIn(ch, c), Remedy: p.remedy})
		}
	}
	return all
}

// leaving returns a certificate of each operator whose seat drains, or all of whose nodes do, sorted.
func leaving(ch ledger.Charter, nodes []p2p.Node) []ledger.NodeCertificate {
	stays, leaves := map[ident.PublicKey]bool{}, map[ident.PublicKey]ledger.NodeCertificate{}
	for _, n := range InService(ch, nodes) {
		stays[n.Certificate.Operator] = true
	}
	for _, n := range nodes {
		c := n.Certificate
		m, member := ch.Member(c.Operator)
		if !n.Seen.IsZero() && n.State == p2p.Draining && ch.Admits(c.Operator) && (m.Node == c.Node || !member && !stays[c.Operator]) {
			leaves[c.Operator] = c
		}
	}
	return slices.SortedFunc(maps.Values(leaves), func(a, b ledger.NodeCertificate) int { return a.Operator.Compare(b.Operator) })
}

// candidates returns a node of each operator that can take shards, admitted operators first. The order
// stays the same from day to day, since a change that waits is completed by repeating it. An operator
// that the owner has removed is not proposed again.
func candidates(chain ledger.Chain, nodes []p2p.Node, now time.Time) []ledger.NodeCertificate {
	ch, found := chain.Current(), map[ident.PublicKey]ledger.NodeCertificate{}
	for _, n := range nodes {
		if c := n.Certificate; !n.Seen.IsZero() && n.StateAt(now) == p2p.Serving && n.Space > 0 && c.ValidAt(now) == nil {
			found[c.Operator] = c
		}
	}
	maps.DeleteFunc(found, func(o ident.PublicKey, _ ledger.NodeCertificate) bool {
		return !ch.Admits(o) && slices.ContainsFunc(chain.Since(chain.ID()), func(c ledger.Charter) bool { return c.Admits(o) })
	})
	strange := func(c ledger.NodeCertificate) int {
		if ch.Admits(c.Operator) {
			return 0
		}
		return 1
	}
	return slices.SortedFunc(maps.Values(found), func(a, b ledger.NodeCertificate) int {
		return cmp.Or(strange(a)-strange(b), a.Operator.Compare(b.Operator))
	})
}

// plan gathers the steps of a remedy.
type plan struct {
	chain               ledger.Chain
	now                 time.Time
	leavers, candidates []ledger.NodeCertificate
	next                ledger.Charter // with the steps so far
	remedy              *Remedy
}

// solve adds the best step for an operator, and reports whether the owner is to be told of it.
func (p *plan) solve(old ident.PublicKey) bool {
	steps := p.steps(old)
	best := slices.IndexFunc(steps, func(s Step) bool { return len(p.chain.Waiting(p.after(s), p.now).Lowers) == 0 })
	if _, seat := p.next.Member(old); best < 0 && !seat && p.hasRoom(p.next) {
		return false // its drain ends without the owner
	}
	if best < 0 {
		best = slices.IndexFunc(steps, func(s Step) bool { return !s.New.IsZero() })
	}
	if best >= 0 {
		p.next, p.remedy.Steps = p.after(steps[best]), append(p.remedy.Steps, steps[best])
		w := p.chain.Waiting(p.next, p.now)
		p.remedy.Waits, p.remedy.Unguarded = w.Waits(), w.Check() != nil
	} else if _, seat := p.next.Member(old); seat { // guardians can be appointed while an operator is sought
		w := p.chain.Waiting(p.after(Step{Old: old, Seat: true}), p.now)
		spent := slices.ContainsFunc(w.Lowers, func(r ledger.Reason) bool { return r.Rule == ledger.RuleProtection })
		p.remedy.Unguarded = p.remedy.Unguarded || spent && w.Check() != nil
	}
	return true
}

// steps lists the ways to do without an operator's node that leave a holder for every shard, the best first.
func (p *plan) steps(old ident.PublicKey) (all []Step) {
	_, seat := p.next.Member(old)
	if slices.ContainsFunc(p.candidates, func(c ledger.NodeCertificate) bool { return c.Operator == old }) {
		return []Step{{Old: old, New: old, Seat: true}}
	}
	listed := slices.Contains(p.next.Admitted, old)
	for _, c := range p.candidates {
		_, member := p.next.Member(c.Operator)
		s := Step{Old: old, New: c.Operator, Name: NameIn(p.chain.Current(), c), Seat: seat, Remove: listed, Stranger: !p.next.Admits(c.Operator)}
		if len(all) < mostCandidates && (s.Stranger || seat && !member && p.hasRoom(p.after(s))) {
			all = append(all, s)
		}
	}
	if removal := (Step{Old: old, Seat: seat, Remove: true}); p.hasRoom(p.after(removal)) {
		all = append(all, removal)
	}
	if listed && len(all) > 0 && !all[0].New.IsZero() { // the vault may have used up its removals
		all = append(all, all[0])
		all[len(all)-1].Remove = false
	}
	return all
}

// after returns the planned charter with one more step.
func (p *plan) after(s Step) ledger.Charter {
	next := p.next
	next.Members = slices.DeleteFunc(slices.Clone(next.Members), func(m ledger.Member) bool { return m.Operator == s.Old })
	next.Admitted = slices.DeleteFunc(slices.Clone(next.Admitted), func(o ident.PublicKey) bool { return s.Remove && o == s.Old })
	i := slices.IndexFunc(p.candidates, func(c ledger.NodeCertificate) bool { return c.Operator == s.New })
	switch {
	case i >= 0 && s.Seat:
		c := p.candidates[i]
		next.Members = append(next.Members, ledger.Member{Operator: c.Operator, Name: c.Name, Node: c.Node, Vote: c.Vote, Zone: c.Zone})
		slices.SortFunc(next.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	case i >= 0:
		next.Admitted = append(next.Admitted, s.New)
		slices.SortFunc(next.Admitted, ident.PublicKey.Compare)
	}
	return next
}

// hasRoom reports whether the operators of a charter that stay can hold all shards of a segment.
func (p *plan) hasRoom(ch ledger.Charter) bool {
	stay := ch.Operators()
	for _, c := range p.leavers {
		if ch.Admits(c.Operator) {
			stay--
		}
	}
	return len(ch.Members) > 0 && stay*p.chain.Share(ch.Coded()) >= ch.Coded().N
}
