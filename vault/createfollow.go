package vault

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network/pass"
	"holdfast/vault/charters"
)

// chooseVersion decides whether the planned vault follows its operators, which takes a charter of version 3.
func (n *newVault) chooseVersion(nodes []p2p.Node) error {
	n.plan.Network, n.plan.Version = n.host.Network(), n.version()
	if n.Version != 0 {
		return nil
	}
	list, closed := n.listedOperators()
	at := charters.Site{Network: n.plan.Network, Closed: closed, Zones: charters.ZonesOf(n.plan.Members), Nodes: nodes}
	n.plan.HeldBackBy = n.Following.HeldBackBy(at)
	follow, err := n.Following.Decide(at)
	if err != nil || follow == (ledger.Follow{}) {
		return err
	}
	n.plan.Version, n.plan.Follow = ledger.CharterV3, follow
	for i, m := range n.plan.Members {
		n.plan.Members[i].Certified = m.Vote // it has no key of its own yet
	}
	if len(n.Operators) > 0 {
		wanted := slices.Concat(n.Operators, n.Missed)
		n.charter.Declined = slices.DeleteFunc(list, func(o ident.PublicKey) bool { return slices.Contains(wanted, o) })
	}
	return nil
}

// listedOperators returns the sorted operators of the closed network that the vault is made in; false in an open one.
func (n *newVault) listedOperators() (keys []ident.PublicKey, closed bool) {
	own, err := pass.Open(n.home.Dir)
	if err != nil || own.Name != n.host.Network() {
		return nil, false
	}
	for _, p := range own.List.Operators() {
		keys = append(keys, p.Key)
	}
	slices.SortFunc(keys, ident.PublicKey.Compare)
	return keys, true
}
