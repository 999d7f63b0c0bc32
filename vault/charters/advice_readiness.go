package charters

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Readiness says what a vault needs before its words can replace another member at once.
type Readiness int

// The states of readiness.
const (
	Ready               Readiness = iota // nothing, or the vault is too small ever to have had a replacement
	NeedsFirstGuardians                  // their appointment starts the count again
	NeedsSpare                           // an operator that the guardians admit starts the count again
	NeedsApproval                        // nothing can be prepared: the guardians must approve the next replacement
)

// ReadinessOf judges the replacement of a member that has never left. An admitted operator takes its seat if there is one.
func ReadinessOf(chain ledger.Chain, now time.Time) Readiness {
	ch, base := chain.Current(), chain.Base()
	if ch.Follows() { // its members replace each other, and spend none of the words' allowance
		return Ready
	}
	stranger := ident.NewPrivateKey([32]byte{}).Public()
	successor := stranger
	for _, o := range ch.Admitted {
		if _, seated := ch.Member(o); !seated && !wasSeated(chain, o) {
			successor = o
		}
	}
	hasStayed := func(m ledger.Member) bool { _, was := base.MemberByNode(m.Node); return was }
	i := max(slices.IndexFunc(ch.Members, hasStayed), 0)
	replacing := judge(chain, now, func(next *ledger.Charter) {
		next.Members[i].Operator, next.Members[i].Node = successor, stranger
		slices.SortFunc(next.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	})
	admitting := judge(chain, now, func(next *ledger.Charter) {
		next.Admitted = append(next.Admitted, stranger)
		slices.SortFunc(next.Admitted, ident.PublicKey.Compare)
	})
	switch {
	case len(replacing.Lowers) == 0 || base.Faults() == 0:
		return Ready
	case len(ch.Guardians) == 0:
		return NeedsFirstGuardians
	case len(admitting.Lowers) > 0:
		return NeedsSpare
	}
	return NeedsApproval
}

// wasSeated reports whether an operator has ever been a member. One that was replaced is no spare.
func wasSeated(chain ledger.Chain, operator ident.PublicKey) bool {
	return slices.ContainsFunc(chain.Since(chain.ID()), func(c ledger.Charter) bool { _, seated := c.Member(operator); return seated })
}
