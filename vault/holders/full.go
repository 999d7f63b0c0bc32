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

// Full names the operators that get no shards because they announce no space.
func (p *Placer) Full() []string { return p.full }

// fullAmong names the operators whose nodes are up and would take shards, but announce no space.
func (s *Selector) fullAmong(nodes []p2p.Node) (names []string) {
	for _, n := range nodes {
		serves := s.Charter().Admits(n.Certificate.Operator) && n.StateAt(s.Options.Now()) == p2p.Serving
		if serves && n.Space <= 0 {
			names = append(names, n.Certificate.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// checkRoom refuses a placement that cannot be acknowledged while some nodes are full.
func (p *Placer) checkRoom(chosen []int) error {
	placed := len(slices.DeleteFunc(slices.Clone(chosen), func(i int) bool { return i == placement.None }))
	if placed >= p.least || len(p.full) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %w", object.ErrTooFewHolders, fmt.Errorf("%w: %s", ErrNoRoom, prose.Some(p.full)))
}
