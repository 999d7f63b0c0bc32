package charters

import (
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/holders"
)

// This file holds the rule that an owner who removes an operator is not left to believe that it is gone
// while it still gets shards. A removal may be repeated, so any charter of the vault may name the operator.

// expel takes operators out of a successor, as members and as holders.
func (chg *Changer) expel(next *ledger.Charter, operators []ident.PublicKey) error {
	for _, o := range operators {
		if !slices.ContainsFunc(chg.Chain().Since(chg.Vault()), func(c ledger.Charter) bool { return c.Admits(o) }) {
			return fmt.Errorf("remove operator %s: %w", o.Short(), ErrNoHolder)
		}
	}
	next.Members = slices.DeleteFunc(next.Members, func(m ledger.Member) bool { return slices.Contains(operators, m.Operator) })
	next.Admitted = slices.DeleteFunc(next.Admitted, func(o ident.PublicKey) bool { return slices.Contains(operators, o) })
	return nil
}

// checkSeated refuses operators that have never had a seat to lose.
func (chg *Changer) checkSeated(operators []ident.PublicKey) error {
	for _, o := range operators {
		seats := func(c ledger.Charter) bool {
			_, ok := c.Member(o)
			return ok
		}
		if !slices.ContainsFunc(chg.Chain().Since(chg.Vault()), seats) {
			return fmt.Errorf("remove operator %s: %w", o.Short(), ErrNoMember)
		}
	}
	return nil
}

// warnOfHolders names the operators that lose their seats and stay admitted, unless the change asks for that.
func (chg *Changer) warnOfHolders(next ledger.Charter, c Change) {
	for _, o := range slices.AppendSeq(slices.Clone(c.Remove), maps.Keys(c.Replace)) {
		if _, seated := next.Member(o); !seated && next.Admits(o) && !slices.Contains(c.Admit, o) {
			chg.Warn("%s is still allowed to hold shards; %v", holders.OperatorName(chg.Replica, o), chg.howToExpel(next, o))
		}
	}
}

// howToExpel says how an operator that a successor still admits can be removed.
func (chg *Changer) howToExpel(next ledger.Charter, operator ident.PublicKey) remedy.Remedy {
	next.Admitted = slices.DeleteFunc(slices.Clone(next.Admitted), func(o ident.PublicKey) bool { return o == operator })
	if len(next.Guardians) == 0 && chg.Chain().Waiting(next, chg.Council().Now()).Check() != nil {
		return remedy.Stepf("ending that %v", NeedsGuardians())
	}
	return remedy.Stepf("to end that: %v", remedy.Command{"vault", "change", "--remove-operator", operator.String(), "--phrase-file", "FILE"})
}
