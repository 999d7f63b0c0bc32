package holders

import (
	"fmt"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/prose"
	"holdfast/p2p"
	"holdfast/placement"
	"holdfast/vault/object"
)

// ErrNoRoom says that enough nodes are up, and that too many of them announce no free space. A failing disk announces none
// either, so it calls no node full. It comes with object.ErrTooFewHolders.
var ErrNoRoom = errkind.New(errkind.Network, "nodes offer no space")

// ErrLeaving says that enough nodes are up, and that too many of them drain or have announced an absence. It comes with
// object.ErrTooFewHolders.
var ErrLeaving = errkind.New(errkind.Network, "operators are leaving or away, and take no new data")

// Full names the operators that get no shards because they announce no space.
func (p *Placer) Full() []string { return p.full }

// fullAmong names the operators whose nodes are up and would take shards, but announce no space.
func (s *Selector) fullAmong(nodes []p2p.Node) []string {
	return s.namesOf(nodes, func(n p2p.Node) bool { return n.StateAt(s.Options.Now()) == p2p.Serving && n.Space <= 0 })
}

// leavingAmong names the operators whose nodes are up, and have said that they take no shards.
func (s *Selector) leavingAmong(nodes []p2p.Node) []string {
	return s.namesOf(nodes, func(n p2p.Node) bool {
		state := n.StateAt(s.Options.Now())
		return state == p2p.Draining || state == p2p.Away
	})
}

// namesOf names the admitted operators of some nodes.
func (s *Selector) namesOf(nodes []p2p.Node, is func(p2p.Node) bool) (names []string) {
	for _, n := range nodes {
		if s.Charter().Admits(n.Certificate.Operator) && is(n) {
			names = append(names, n.Certificate.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// checkRoom refuses a placement that cannot be acknowledged while some nodes are full or leaving.
func (p *Placer) checkRoom(chosen []int) error {
	placed := len(slices.DeleteFunc(slices.Clone(chosen), func(i int) bool { return i == placement.None }))
	switch {
	case placed >= p.least:
		return nil
	case len(p.full) > 0:
		return fmt.Errorf("%w: %w", object.ErrTooFewHolders, fmt.Errorf("%w: %s", ErrNoRoom, prose.Some(p.full)))
	case len(p.leaving) > 0:
		return fmt.Errorf("%w: %w", object.ErrTooFewHolders, fmt.Errorf("%w: %s", ErrLeaving, prose.Some(p.leaving)))
	}
	return nil
}
