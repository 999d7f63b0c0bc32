package requeststest

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// SeatStranger lets the owner's key replace the first member. It returns the newcomer and the second member, who
// have no stores: a test gives them seats. Stores are those of the honest rest.
func (b *Chamber) SeatStranger() (liars, honest []ledgertest.Member) {
	b.T.Helper()
	first, stranger := slices.Clone(b.Vault.Members), ledgertest.NewMember("newcomer")
	chain, err := ledger.NewChain(b.Vault.Signed)
	b.Must(err)
	b.Vault.Others = []ledgertest.Member{stranger}
	link := b.Vault.Succeed(b.Owner, b.Vault.Next(func(ch *ledger.Charter) {
		ch.Members[0], ch.Admitted = stranger.Listed(), []ident.PublicKey{first[0].Operator.Public()}
		slices.SortFunc(ch.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	}), false, b.Lane)
	b.Council.Chain, err = chain.Append(link)
	b.Must(err)
	b.Council.InForce, b.Stores = b.Vault.Charter, b.Stores[2:]
	for _, s := range b.Stores {
		b.Must(s.Adopt(b.Vault.ID(), ident.PublicKey{}, link))
	}
	return []ledgertest.Member{stranger, first[1]}, first[2:]
}
