//go:build slow

package follow

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
)

func TestAnOperatorThatDoesNotAnswerIsNoNewcomer(t *testing.T) {
	s := newStreet(t, 4)
	s.happen("joins:dead early:dead missed:dead joins:alive")
	s.Unheard = []ident.PublicKey{ledgertest.NewMember("dead").Operator.Public()}
	if open := s.Open(); len(open) != 1 || open[0].Name != "alive" {
		t.Errorf("%+v", open)
	}
}
