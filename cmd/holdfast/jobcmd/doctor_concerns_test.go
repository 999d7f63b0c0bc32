//go:build slow

package jobcmd

import (
	"slices"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/internal/concern"
	"holdfast/ledger/ledgertest"
	"holdfast/node"
)

// Doctor notes each kind that the table of package health gives it, except those that its other checks have.
func TestDoctorHidesNoConcern(t *testing.T) {
	ownCheck := map[concern.Kind]string{
		health.JobFailed: "schedule", health.JobMissed: "schedule", health.JobUnknown: "schedule", health.OperatorAway: "members",
	}
	for _, flaw := range healthtest.Flaws() {
		a, _, _ := clitest.New()
		e, f := &examination{a: a}, flaw.Facts()
		e.ends(f, ledgertest.Key("this").Public())
		e.concerns(f, false)
		all := health.Doctor.Select(f.Concerns())
		i := slices.IndexFunc(all, func(c concern.Concern) bool { return c.Kind == flaw.Kind })
		if i < 0 || ownCheck[flaw.Kind] != "" {
			if len(e.found) > 0 {
				t.Errorf("%s is noted as %v", flaw.Kind, e.found)
			}
			continue
		}
		want := node.Dubious
		if flaw.Kind == health.DataLost || flaw.Kind == health.DataDamaged {
			want = node.Bad
		}
		if !slices.ContainsFunc(e.found, func(n vaultFinding) bool { return n.Text == all[i].Subject && n.Result == want }) {
			t.Errorf("%s is noted as %v", flaw.Kind, e.found)
		}
	}
}
