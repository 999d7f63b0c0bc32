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

func TestADeadOperatorThatWasPassedOverIsNotListed(t *testing.T) {
	s := newStreet(t, 4)
	s.happen("joins:alive early:alive joins:dead early:dead")
	s.Nodes = s.Nodes[:len(s.Nodes)-1]
	if got := summary(s.Plan()); got != "alive declined" {
		t.Error(got)
	}
}
