package ledgerrpc

import (
	"context"
	"sort"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
)

// In a vault that follows its operators, a former quorum that kept its vote keys can forge successors without the
// owner's key. No property of a chain tells the true one, so a reader looks for all of them.

// maxBranches bounds how many are fetched. One is enough to stop a reader.
const maxBranches = 4

// followsBefore reports whether the members could make the charter with a number.
func followsBefore(chain ledger.Chain, number int) bool {
	before, _ := chain.Before(number)
	return before.Current().Follows()
}

// Unforgeable returns a chain as far as it is verified, or no former quorum can have forged it alone.
func Unforgeable(chain ledger.Chain, verified int) ledger.Chain {
	for number := verified + 1; number <= chain.Len(); number++ {
		if followsBefore(chain, number) {
			before, _ := chain.Before(number)
			return before
		}
	}
	return chain
}

// parting is where a node's chain leaves another.
type parting struct {
	number int       // of the first charter that differs; 0 if none does
	entry  ident.CID // that has put the node's in force
}

// Branches returns the other final chains that nodes show, where they part after the first verified charters of a
// vault that follows. One whose first own charter is proved and does not arrive ends before that. It does not call Keep.
func (f Follower) Branches(ctx context.Context, chain ledger.Chain, verified int) (others []ledger.Chain) {
	first := Unforgeable(chain, verified).Len() + 1
	if first > chain.Len() {
		return nil
	}
	nodes := f.Nodes(chain.Current())
	limited, cancel := pace.Within(ctx, f.Limit)
	defer cancel()
	var partings []parting
	shownBy := map[parting][]ident.PublicKey{}
	for i, p := range fan.Out(nodes, func(node ident.PublicKey) parting { return f.partingAt(limited, node, chain, first) }) {
		if p.number > 0 && shownBy[p] == nil {
			partings = append(partings, p)
		}
		shownBy[p] = append(shownBy[p], nodes[i])
	}
	for _, p := range partings[:min(len(partings), maxBranches)] {
		before, own := chain.Before(p.number)
		branch := Follower{Nodes: func(ledger.Charter) []ident.PublicKey { return shownBy[p] }, At: f.At, Limit: f.Limit, except: []ident.CID{own}}
		other, _ := branch.Follow(ctx, before) // only Keep fails
		others = append(others, other)
	}
	return others
}

// partingAt looks for the first succession, from a number on, in whose place a node proves another. A node that is
// only behind proves none. One that shares the last is asked once.
func (f Follower) partingAt(ctx context.Context, node ident.PublicKey, chain ledger.Chain, first int) (found parting) {
	differs := func(number int) bool {
		before, entry := chain.Before(number)
		f.except = []ident.CID{entry}
		o := f.ask(ctx, node, before)
		if o.proved && before.Current().Follows() {
			found = parting{number, o.next.CID()}
			if o.chain.Len() >= number { // it has sent bodies unasked
				_, found.entry = o.chain.Before(number)
			}
		}
		return !o.known
	}
	if differs(chain.Len()) && found.number == 0 {
		sort.Search(chain.Len()-first, func(i int) bool { return differs(first + i) })
	}
	return found
}
