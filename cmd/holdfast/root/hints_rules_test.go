package root_test

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/dev/effort"
	"holdfast/testnet"
	"holdfast/testnet/stories/shoptest"
)

// A vault without guardians may replace one of its four operators, and not two.
func TestAReplacementIsAdvisedWithinTheRules(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	for node, refused := range []bool{false, true} {
		_, err := s.Net.Break(t.Context(), testnet.Kill, s.Net.Names()[node])
		s.Must(err)
		_, errs := s.Run(exit.Usage.Code, "vault", "change", "--follow-network", "--phrase-file", s.Kit)
		if s.Has(errs, "--replace OLD=NEW"); strings.Contains(errs, "needs guardians") != refused {
			t.Errorf("with %d down: %s", node+1, errs)
		}
	}
}
