//go:build slow

package vault_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
)

// The words alone can give a member the name of another member, or of an operator who is to become one.
func TestRenamedMemberStandsForNoOtherOperator(t *testing.T) {
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	was := charterInForce(clienttest.CreateVault(t, n)).Members
	m := createOn(t, n, 0, was[0].Operator, was[1].Operator, was[2].Operator)
	mustChange(m, charters.Change{Alter: func(c *ledger.Charter) error {
		c.Members[0].Name, c.Members[1].Name, c.Members[2].Name = "other", was[0].Name, was[3].Name
		return nil
	}})
	s := m.Open()
	defer s.Close()
	for name, want := range map[string]ident.PublicKey{was[0].Name: {}, was[3].Name: {}, "other": was[0].Operator, was[2].Name: was[2].Operator} {
		got, err := s.Charters.FindOperator(t.Context(), name)
		if got != want || want.IsZero() && !errors.Is(err, charters.ErrManyOperators) {
			t.Errorf("%s: %s, %v", name, got.Short(), err)
		}
	}
}
