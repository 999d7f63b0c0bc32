package lookup

import (
	"context"

	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
)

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

// ChainAfter asks one node for the charters after a chain's newest, all of them. What
// does not verify ends the list: the chain is what the node has proved.
func ChainAfter(ctx context.Context, m *ledgerrpc.Member, chain ledger.Chain) (ledger.Chain, error) {
	for {
		links, err := m.Successions(ctx, chain.ID(), int64(chain.Len()+1))
		if err != nil || len(links) == 0 {
			return chain, err
		}
		if chain, err = Extend(chain, links); err != nil {
			return chain, err
		}
	}
}

// Longest returns the longest of some chains. Two that differ at one number cannot
// both be verified while no more than f members lie.
func Longest(chains ...ledger.Chain) ledger.Chain {
	var best ledger.Chain
	for _, c := range chains {
		if c.Len() > best.Len() {
			best = c
		}
	}
	return best
}
