package releases

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// This file holds the rule of whose word is enough for a release to count as finished.
//
// SPEC: Members vouch for something if they are q, and n-q+f+1 of them have operators that are members of the newer
// base, or if they are all.

// vouch reports whether the word of some operators' members is enough. Every quorum has an honest one of them.
func vouch(c poll.Council, operators []ident.PublicKey) bool {
	n := len(c.InForce.Members)
	return len(operators) >= c.Quorum() && (len(operators) == n || established(c, operators) >= ledger.Proven(n))
}

// established counts the operators that are members now and in the newer base. At most f of them lie.
func established(c poll.Council, operators []ident.PublicKey) (n int) {
	base := c.InForce
	if !c.Chain.IsZero() {
		base = c.Chain.Base()
	}
	for _, o := range operators {
		_, is := c.InForce.Member(o)
		if _, was := base.Member(o); is && was {
			n++
		}
	}
	return n
}

// isVouched reports whether an archive still counts. Its rows are the word of quorums from its first members on,
// and a former quorum may have lied.
//
// SPEC: After a change of members, a client keeps its rows while every quorum since it took the first has more than
// f members whose operators are members now and in the newer base.
func (a *archive) isVouched(c poll.Council) bool {
	if a.isEmpty() || a.members == membersOf(c.InForce) {
		return true
	}
	if c.Chain.IsZero() {
		return false
	}
	all := c.Chain.Since(c.Chain.ID())
	first := slices.IndexFunc(all, func(ch ledger.Charter) bool { return membersOf(ch) == a.members })
	return first >= 0 && !slices.ContainsFunc(all[first:], func(ch ledger.Charter) bool {
		var operators []ident.PublicKey
		for _, m := range ch.Members {
			operators = append(operators, m.Operator)
		}
		others := len(operators) - established(c, operators)
		return ch.Quorum()-others <= c.InForce.Faults()
	})
}
