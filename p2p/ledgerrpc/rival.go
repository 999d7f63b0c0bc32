package ledgerrpc

import (
	"context"
	"errors"
	"sort"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
)

// A former quorum that kept its keys can complete a successor that the owner signed and abandoned. It needs
// no stolen key for that, and may be a quorum of that successor too. The owner signs nothing on top of it, so
// only the last charter of a chain can be such a one. A thief of the owner's key does sign on top, and can
// fork the chain wherever its strangers and f liars are all that two quorums share.
//
// SPEC: readers without entries and holders ask for a rival of their newest charter.

// maxRivals bounds how many are fetched. With the owner's key, a former quorum has no end of them.
const maxRivals = 64

var errKnown = errors.New("this successor is known")

// Rival says in the place of which of a chain's successions a node proves another. A larger one is worse.
type Rival int

// The kinds of rivals.
const (
	NoRival     Rival = iota
	RivalOfLast       // it may be an abandoned successor, which a further charter settles
	Forked            // where ledger.Chain.MayFork: both chains can go on
)

// FindRival asks all nodes at once, and returns the worst that one proves.
func (f Follower) FindRival(ctx context.Context, chain ledger.Chain) (worst Rival) {
	if chain.Len() < 2 {
		return NoRival
	}
	ctx, cancel := pace.Within(ctx, f.Limit)
	defer cancel()
	for _, rival := range fan.Out(f.Nodes(chain.Current()), func(node ident.PublicKey) Rival { return f.rivalAt(ctx, node, chain) }) {
		worst = max(worst, rival)
	}
	return worst
}

// rivalAt looks for the first succession that a node does not share. One that shares the last is asked once.
func (f Follower) rivalAt(ctx context.Context, node ident.PublicKey, chain ledger.Chain) Rival {
	first, found := 2, NoRival
	for first < chain.Len() && !chain.MayFork(first) {
		first++
	}
	differs := func(number int) bool {
		before, entry := chain.Before(number)
		f.except = []ident.CID{entry}
		o := f.ask(ctx, node, before)
		if o.proved && chain.MayFork(number) {
			found = Forked
		} else if o.proved && number == chain.Len() {
			found = RivalOfLast
		}
		return !o.known
	}
	if differs(chain.Len()) && found == NoRival {
		sort.Search(chain.Len()-first, func(i int) bool { return differs(first + i) })
	}
	return found
}

// Longest returns the chain that Follow has found, or a better one through a rival of its last charter.
// It reports whether a rival is left that may be the true one. It does not call Keep.
//
// SPEC: A reader takes the longer chain; of two equal ones it takes the later `created`, and says so.
func (f Follower) Longest(ctx context.Context, chain ledger.Chain) (_ ledger.Chain, disputed bool) {
	if chain.Len() < 2 || followsBefore(chain, chain.Len()) { // a former quorum can forge a chain of any length: see Branches
		return chain, false
	}
	var missed ledger.Entry
	rivals := f
	rivals.Keep, rivals.Missed = nil, func(e ledger.Entry) { missed = e }
	for range maxRivals {
		before, last := chain.WithoutLast()
		rivals.except, missed = append(rivals.except, last), ledger.Entry{}
		other, _ := rivals.Follow(ctx, before) // only Keep fails
		if other.Len() == before.Len() {
			return chain, disputed || missed.Charter.Defined()
		}
		rivals.except = append(rivals.except, other.Successions()[before.Len()-1].Entry.CID())
		disputed = other.Len() == chain.Len()
		if !disputed || missed.Charter.Defined() || other.Current().Created > chain.Current().Created {
			chain = other
		}
		if missed.Charter.Defined() && f.Missed != nil {
			f.Missed(missed)
			return chain, false
		}
	}
	return chain, true
}
