//go:build slow

package setupcmd

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/internal/app/setup"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/ident"
	"holdfast/vault/jobs"
)

func TestNamedOperatorIsNotLeftOut(t *testing.T) {
	var s session
	names := []string{"bakery", "books", "cafe", "florist", "grocer"}
	for i, name := range names {
		s.offer.Operators = append(s.offer.Operators, setup.Operator{Key: ident.PublicKey{byte(i + 1)}, Name: name})
	}
	s.chosen = s.offer.Operators[:4]
	for _, s.operators = range [][]string{nil, names[:4]} {
		if err := s.checkEnough(len(s.chosen)); err != nil {
			t.Errorf("--operator %v: %v", s.operators, err)
		}
	}
	s.operators = names
	if err := s.checkEnough(len(s.chosen)); err == nil || exit.Explain(err).Exit != exit.Network || !strings.Contains(err.Error(), "grocer") {
		t.Errorf("without grocer: %v", err)
	}
}

// IgnoreOtherServers hides the database servers that other tests, or the developer, run on this machine.
func IgnoreOtherServers() {
	serversWithoutJob = func([]jobs.Job, []setup.Server) []setup.Server { return nil }
}
