package setup

import (
	"cmp"
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/placement/relays"
)

// reach is how the nodes of an offer were reached.
type reach struct {
	up      []p2p.Node
	relayed relays.Map
}

func surveyReach(ctx context.Context, h *p2p.Host, up []p2p.Node) reach {
	return reach{up, relays.Survey(ctx, h, func(p2p.Node) bool { return true })}
}

func operatorOf(n p2p.Node) ident.PublicKey { return n.Certificate.Operator }

// OnlyRelay is an operator whose failure puts others out of reach. It is zero if there is none.
type OnlyRelay struct {
	Name    string
	Carries int // chosen operators that are reached only through it
}

// Margins returns what a vault on some of the operators survives, with the relays counted. A relay that fails
// destroys nothing, so only Down can be lower than in MarginsOf. The relay is named only if it is.
func (o Offer) Margins(chosen []Operator) (m Margins, relay OnlyRelay) {
	m = MarginsOf(len(chosen))
	direct := m.Down
	m.Down = max(0, o.reach.relayed.Withstands(operatorOf, func(failed []ident.PublicKey, cut relays.Map) int {
		return max(direct-o.reach.countAway(chosen, failed, cut), -1)
	}))
	if m.Down < direct {
		relay = o.reach.busiestRelay(chosen)
	}
	return m, relay
}

// countAway returns how many of the chosen operators have failed, or have only nodes that are cut off.
func (r reach) countAway(chosen []Operator, failed []ident.PublicKey, cut relays.Map) (n int) {
	for _, op := range chosen {
		inReach := func(node p2p.Node) bool { return operatorOf(node) == op.Key && !cut.Has(node.Certificate.Node) }
		if slices.Contains(failed, op.Key) || !slices.ContainsFunc(r.up, inReach) {
			n++
		}
	}
	return n
}

// busiestRelay returns the operator whose relays are the only way to most of the chosen operators.
func (r reach) busiestRelay(chosen []Operator) (busiest OnlyRelay) {
	for _, d := range r.relayed {
		for _, relay := range d.Through {
			cut := r.relayed.Without(func(n p2p.Node) bool { return operatorOf(n) == operatorOf(relay) }).CutOff()
			if n := r.countAway(chosen, nil, cut); n > busiest.Carries {
				busiest = OnlyRelay{cmp.Or(relay.Certificate.Name, relay.Certificate.Node.Short()), n}
			}
		}
	}
	return busiest
}
