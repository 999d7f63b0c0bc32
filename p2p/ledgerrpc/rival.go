package ledgerrpc

import (
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// A former quorum that kept its keys can complete a successor that the owner signed and abandoned. It needs
// no stolen key for that, and may be a quorum of that successor too. The owner signs nothing on top of it, so
// only the last charter of a chain can be such a one.
//
// SPEC: readers without entries and holders ask for a rival of their newest charter.

// maxRivals bounds how many are fetched. With the owner's key, a former quorum has no end of them.
const maxRivals = 64

var errKnown = errors.New("this successor is known")

// HasRival reports whether a node proves another succession in the place of a chain's last.
func (f Follower) HasRival(ctx context.Context, chain ledger.Chain) bool {
	if chain.Len() < 2 {
		return false
	}
	before, last := chain.WithoutLast()
	f.except = []ident.CID{last}
	_, ok := f.best(ctx, before, nil)
	return ok
}

// Longest returns the chain that Follow has found, or a better one through a rival of its last charter.
// It reports whether a rival is left that may be the true one. It does not call Keep.
//
// SPEC: A reader takes the longer chain; of two equal ones it takes the later `created`, and says so.
func (f Follower) Longest(ctx context.Context, chain ledger.Chain) (_ ledger.Chain, disputed bool) {
	if chain.Len() < 2 {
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
