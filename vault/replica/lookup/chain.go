package lookup

import (
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// ErrOutdated says that the newest charter at hand has a successor.
var ErrOutdated = fmt.Errorf("%w: the vault has newer rules, which could not be fetched", poll.ErrNetwork)

// Extend appends encoded links to a chain.
func Extend(chain ledger.Chain, links [][]byte) (ledger.Chain, error) {
	for _, p := range links {
		l, err := ledger.ParseLink(p)
		if err != nil {
			return chain, err
		}
		next, err := chain.Append(l)
		if err != nil {
			return chain, err
		}
		chain = next
	}
	return chain, nil
}

// Follower asks some nodes for charters.
func Follower(client *ledgerrpc.Client, nodes []ident.PublicKey, limit time.Duration) ledgerrpc.Follower {
	return ledgerrpc.Follower{
		Nodes: func(ledger.Charter) []ident.PublicKey { return nodes },
		At:    func(node ident.PublicKey) ledgerrpc.Teller { return client.Member(node, ident.Signed{}) },
		Limit: limit,
	}
}

// Keys returns the keys of nodes.
func Keys(nodes []p2p.Node) (keys []ident.PublicKey) {
	for _, n := range nodes {
		keys = append(keys, n.Certificate.Node)
	}
	return keys
}
