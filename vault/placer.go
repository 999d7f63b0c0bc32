package vault

import (
	"errors"
	"slices"

	"github.com/zeebo/blake3"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/placement"
)

// ErrTooFewNodes says that a commit cannot be placed: more operators are needed.
var ErrTooFewNodes = errors.New("too few nodes")

// placer says which node is to hold which shard, by the rule of p2p/placement, for
// one commit.
type placer struct {
	seed       [32]byte
	code       erasure.Code
	candidates []placement.Candidate
	placed     map[int][]int // segment -> shard -> index of the candidate
}

// newPlacer takes the nodes that are up and that the charter admits, each with the weight
// that the members' audits give it. Operators who are down count all the same: a vault of
// eight operators does not become one of four because four are out of reach. Who moves
// away what he holds, has said that he will be away, or has a certificate that has expired,
// gets nothing more.
func (s *Session) newPlacer(nonce [16]byte, nodes []p2p.Node) *placer {
	p := &placer{code: s.charter.Coded(), placed: map[int][]int{}}
	p.seed = blake3.Sum256(append(s.vault.Bytes(), nonce[:]...))
	for _, n := range nodes {
		c := n.Certificate
		if s.charter.Admits(c.Operator) {
			candidate := placement.Candidate{Node: c.Node, Operator: c.Operator, Zone: typed.Place(c.Zone), Space: n.Space, Weight: s.weights.of(c.Node)}
			if now := s.options.Now(); n.StateAt(now) != p2p.Serving || ledger.CheckHolder(s.charter, c, now) != nil {
				candidate.Space = 0
			}
			p.candidates = append(p.candidates, candidate)
		}
	}
	p.addSilent(s.charter)
	p.candidates = placement.Bound(p.candidates)
	return p
}

// addSilent adds the members who are not up. Others whom the charter admits count where members
// let nobody have more than one shard of a segment because of them.
func (p *placer) addSilent(c ledger.Charter) {
	for _, m := range c.Members {
		p.addWithout(placement.Candidate{Node: m.Node, Operator: m.Operator, Zone: typed.Place(m.Zone)})
	}
	if c.Operators() < p.code.N {
		return
	}
	for _, o := range c.Admitted {
		if placement.Operators(p.candidates) >= p.code.N { // more would count as zones that could take shards
			return
		}
		p.addWithout(placement.Candidate{Node: o, Operator: o}) // it gets nothing: any key stands for its node
	}
}

// addWithout adds an operator who takes nothing, unless he has a node that is up.
func (p *placer) addWithout(silent placement.Candidate) {
	if !slices.ContainsFunc(p.candidates, func(c placement.Candidate) bool { return c.Operator == silent.Operator }) {
		p.candidates = append(p.candidates, silent)
	}
}

// takers counts the operators who take shards now, apart from nodes that are known to refuse.
func (p *placer) takers(refused func(node ident.PublicKey) bool) int {
	takes := map[ident.PublicKey]bool{}
	for _, c := range p.candidates {
		if c.Space > 0 && !refused(c.Node) {
			takes[c.Operator] = true
		}
	}
	return len(takes)
}

// Place implements object.Placer. Shards for which there is no operator stay with
// nobody; whether the others are enough is not decided here.
func (p *placer) Place(segment int) ([]ident.PublicKey, error) {
	chosen, err := placement.Choose(p.seed, segment, p.code, p.candidates)
	var few placement.ErrTooFew
	if err != nil && !errors.As(err, &few) {
		return nil, err
	}
	p.placed[segment] = chosen
	nodes := make([]ident.PublicKey, len(chosen))
	for shard, i := range chosen {
		if i != placement.None {
			nodes[shard] = p.candidates[i].Node
		}
	}
	return nodes, nil
}

// Spare implements object.Placer.
func (p *placer) Spare(segment, shard int, failed map[ident.PublicKey]bool) (ident.PublicKey, bool) {
	placed := p.placed[segment]
	if placed == nil {
		return ident.PublicKey{}, false
	}
	left := slices.Clone(p.candidates)
	for i, c := range left {
		if failed[c.Node] {
			left[i].Space = 0
		}
	}
	for _, i := range placement.Spares(p.seed, segment, p.code, left, placed, shard) {
		placed[shard] = i
		return p.candidates[i].Node, true
	}
	placed[shard] = placement.None
	return ident.PublicKey{}, false
}

// enough returns how many shards of a segment a commit needs so that k are left
// after any max(f, 1) operators are gone. It is what members ask for, and SafeMargin.
func (s *Session) enough() int { return s.enoughOf(s.charter.Coded()) }

// enoughOf is enough for a segment of another code.
func (s *Session) enoughOf(code erasure.Code) int {
	return min(code.N, code.K+s.shareOf(code)*s.charter.Away())
}

// share is how many shards of one segment one operator holds at most.
func (s *Session) share() int { return s.shareOf(s.charter.Coded()) }

func (s *Session) shareOf(code erasure.Code) int {
	n := max(1, s.charter.Operators())
	return min((code.N+n-1)/n, code.N-code.K)
}

// leastOperators is how many operators have to be there to hold enough shards.
func (s *Session) leastOperators() int {
	return (s.enough() + s.share() - 1) / s.share()
}
