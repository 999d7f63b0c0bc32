package holders

import (
	"errors"
	"slices"

	"github.com/zeebo/blake3"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/placement"
)

// Placer says which node is to hold which shard, by the rule of placement, for
// one commit.
type Placer struct {
	seed       [32]byte
	code       erasure.Code
	least      int // shards of a segment that a commit needs
	Candidates []placement.Candidate
	placed     map[int][]int // segment -> shard -> index of the candidate
	full       []string      // see fullAmong
	leaving    []string      // see leavingAmong
	latecomers func()        // see AdmitLatecomers; may be nil
}

// NewPlacer takes the nodes that are up and that the charter admits, each with the weight
// that the members' audits give it. Operators who are down count all the same: a vault of
// eight operators does not become one of four because four are out of reach. Who moves
// away what he holds, has said that he will be away, has a certificate that has expired,
// or runs a program that is too old for the vault, gets nothing more.
func (s *Selector) NewPlacer(nonce [16]byte, nodes []p2p.Node) *Placer {
	return s.NewPlacerFor(s.Charter().Coded(), nonce, nodes)
}

// NewPlacerFor is NewPlacer for the code of an earlier charter.
func (s *Selector) NewPlacerFor(code erasure.Code, nonce [16]byte, nodes []p2p.Node) *Placer {
	p := &Placer{code: code, least: s.MinShardsOf(code), placed: map[int][]int{}, full: s.fullAmong(nodes), leaving: s.leavingAmong(nodes)}
	p.seed = blake3.Sum256(append(s.Vault().Bytes(), nonce[:]...))
	candidate := s.candidates()
	for _, n := range nodes {
		if s.Charter().Admits(n.Certificate.Operator) {
			p.Candidates = append(p.Candidates, candidate(n))
		}
	}
	p.addSilent(s.Charter())
	p.Candidates = placement.Bound(p.Candidates)
	return p
}

// candidates returns a function that weighs nodes by the present charter and audits. It may run beside the session.
func (s *Selector) candidates() func(p2p.Node) placement.Candidate {
	charter, weights, clock := s.Charter(), s.Weights, s.Options.Now
	return func(n p2p.Node) placement.Candidate {
		c := n.Certificate
		candidate := placement.Candidate{Node: c.Node, Operator: c.Operator, Zone: ledger.ZoneOf(c.Operator, c.Zone), Space: n.Space, Weight: weights.of(c.Node)}
		if now := clock(); n.StateAt(now) != p2p.Serving || n.TooOldFor(charter.V) || ledger.CheckHolder(charter, c, now) != nil {
			candidate.Space = 0
		}
		return candidate
	}
}

// addSilent adds the members who are not up. Others whom the charter admits count where members
// let nobody have more than one shard of a segment because of them.
func (p *Placer) addSilent(c ledger.Charter) {
	for _, m := range c.Members {
		p.addWithout(placement.Candidate{Node: m.Node, Operator: m.Operator, Zone: ledger.ZoneOf(m.Operator, m.Zone)})
	}
	if c.Operators() < p.code.N {
		return
	}
	for _, o := range c.Admitted {
		if placement.Operators(p.Candidates) >= p.code.N { // more would count as zones that could take shards
			return
		}
		p.addWithout(placement.Candidate{Node: o, Operator: o}) // it gets nothing: any key stands for its node
	}
}

// addWithout adds an operator who takes nothing, unless he has a node that is up.
func (p *Placer) addWithout(silent placement.Candidate) {
	if !slices.ContainsFunc(p.Candidates, func(c placement.Candidate) bool { return c.Operator == silent.Operator }) {
		p.Candidates = append(p.Candidates, silent)
	}
}

// Takers counts the operators who take shards now, apart from nodes that are known to refuse.
func (p *Placer) Takers(refused func(node ident.PublicKey) bool) int {
	takes := map[ident.PublicKey]bool{}
	for _, c := range p.Candidates {
		if c.Space > 0 && !refused(c.Node) {
			takes[c.Operator] = true
		}
	}
	return len(takes)
}

// Place implements object.Placer. Shards for which there is no operator get no node. It refuses
// with ErrNoRoom if the others are too few while some nodes are full, and likewise with ErrLeaving.
func (p *Placer) Place(segment int) ([]ident.PublicKey, error) {
	nodes, err := p.place(segment)
	if err == nil {
		err = p.checkRoom(p.placed[segment])
	}
	if err != nil {
		return nil, err
	}
	return nodes, nil
}

// place does not decide whether the shards that find a node are enough.
func (p *Placer) place(segment int) ([]ident.PublicKey, error) {
	if p.latecomers != nil {
		p.latecomers()
	}
	chosen, err := p.choose(segment)
	if err != nil {
		return nil, err
	}
	p.placed[segment] = chosen
	nodes := make([]ident.PublicKey, len(chosen))
	for shard, i := range chosen {
		if i != placement.None {
			nodes[shard] = p.Candidates[i].Node
		}
	}
	return nodes, nil
}

// HasGaps reports whether shards of a new segment stay with nobody.
func (p *Placer) HasGaps() bool {
	chosen, _ := p.choose(0)
	return slices.Contains(chosen, placement.None)
}

// choose places a segment. One that has to exceed the zone limit does not survive that zone anyway,
// so it gets all its shards.
func (p *Placer) choose(segment int) ([]int, error) {
	chosen, err := placement.Choose(p.seed, segment, p.code, p.Candidates)
	var few placement.ErrTooFew
	if !errors.As(err, &few) {
		return chosen, err
	}
	if !p.mayExceedZone(chosen) {
		return chosen, nil
	}
	for shard, i := range chosen {
		if i == placement.None {
			chosen[shard] = best(placement.SparesInAnyZone(p.seed, segment, p.code, p.Candidates, chosen, shard))
		}
	}
	return chosen, nil
}

// mayExceedZone reports whether a segment gets shards beyond the zone limit. Breaches tells of them.
//
// SPEC: While every operator has space, a backup exceeds the limit too, with a warning, rather than fail.
func (p *Placer) mayExceedZone(placed []int) bool {
	shards := 0
	for _, i := range placed {
		if i != placement.None {
			shards++
		}
	}
	return shards < p.least && p.Takers(func(ident.PublicKey) bool { return false }) == placement.Operators(p.Candidates)
}

func best(spares []int) int {
	if len(spares) == 0 {
		return placement.None
	}
	return spares[0]
}

// Spare implements object.Placer.
func (p *Placer) Spare(segment, shard int, failed map[ident.PublicKey]bool) (ident.PublicKey, bool) {
	placed := p.placed[segment]
	if placed == nil {
		return ident.PublicKey{}, false
	}
	left, present := slices.Clone(p.Candidates), placed[shard]
	for i, c := range left {
		if failed[c.Node] || i == present {
			left[i].Space = 0
		}
	}
	placed[shard] = best(placement.Spares(p.seed, segment, p.code, left, placed, shard))
	isOnlySlow := present != placement.None && !failed[p.Candidates[present].Node]
	if placed[shard] == placement.None && isOnlySlow {
		placed[shard] = present
		return ident.PublicKey{}, false
	}
	if placed[shard] == placement.None && p.mayExceedZone(placed) {
		placed[shard] = best(placement.SparesInAnyZone(p.seed, segment, p.code, left, placed, shard))
	}
	if placed[shard] == placement.None {
		return ident.PublicKey{}, false
	}
	return p.Candidates[placed[shard]].Node, true
}
