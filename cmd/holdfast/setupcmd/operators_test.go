//go:build slow

package setupcmd

import (
	"strings"
	"testing"

	"holdfast/app/backup/servers"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/vault/jobs"
)

func TestNamedOperatorIsNotLeftOut(t *testing.T) {
	s := session{plan: &setup.Plan{}}
	names := []string{"bakery", "books", "cafe", "florist", "grocer"}
	for i, name := range names {
		s.plan.Offer.Operators = append(s.plan.Offer.Operators, setup.Operator{Key: ident.PublicKey{byte(i + 1)}, Name: name})
	}
	s.plan.Chosen = s.plan.Offer.Operators[:4]
	for _, s.plan.Operators = range [][]string{nil, names[:4]} {
		if err := s.refused(s.plan.CheckEnough()); err != nil {
			t.Errorf("--operator %v: %v", s.plan.Operators, err)
		}
	}
	s.plan.Operators = names
	if err := s.refused(s.plan.CheckEnough()); err == nil || exit.Explain(err).Exit != exit.Network || !strings.Contains(err.Error(), "grocer") {
		t.Errorf("without grocer: %v", err)
	}
}

func TestOperatorsAreLeftOutByNameOrFingerprint(t *testing.T) {
	var all []setup.Operator
	for i, name := range []string{"bakery", "books", "corner shop", "grocer", "grocer"} { // the last is a lost machine
		all = append(all, setup.Operator{Key: ident.PublicKey{byte(i + 1)}, Name: name})
	}
	const everyone = "bakery, books, corner shop, grocer"
	for answer, want := range map[string]string{
		"grocer":                       "bakery, books, corner shop",
		"corner shop":                  "bakery, books, grocer",
		"books, " + all[0].Key.Short(): "corner shop, grocer",
		"books stranger":               everyone,
		"":                             everyone,
		"yes":                          everyone,
	} {
		s := session{plan: &setup.Plan{}}
		s.plan.Offer.Operators, s.plan.Chosen = all, all[:4]
		err := s.leaveOut(answer)
		if got := namesOf(s.plan.Chosen); got != want || (err != nil) != (want == everyone) {
			t.Errorf("%q leaves %s: %v", answer, got, err)
		}
	}
}

// IgnoreOtherServers hides the database servers that other tests, or the developer, run on this machine.
func IgnoreOtherServers() {
	serversWithoutJob = func([]jobs.Job, []servers.Server) []servers.Server { return nil }
}
