//go:build slow

package health_test

import (
	"strings"
	"testing"

	"holdfast/health"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/holders"
	"holdfast/vault/status"
)

func TestTheStepFitsWhyAnOperatorIsMissing(t *testing.T) {
	t.Parallel()
	ch := ledgertest.NewVault("shop", 4).Charter
	cafe := []string{"cafe"}
	leaves := holders.End{Kind: holders.EndDeparture, Key: ch.Members[0].Operator, Name: "cafe", Remedy: &holders.Remedy{Closed: true}}
	notice := holders.End{Kind: holders.EndEviction, Key: leaves.Key, Name: "cafe"}
	evicted := notice
	evicted.Over = true
	dead, moving := []status.Server{{Operator: "cafe"}}, []status.Server{{Operator: "cafe", Announced: true}}
	for name, c := range map[string]struct {
		ends []holders.End
		step status.Step
		want string
	}{
		"leaving":          {[]holders.End{leaves}, status.Step{Kind: status.StepReplace, Names: cafe}, "the vault cannot do without it"},
		"another is down":  {[]holders.End{leaves}, status.Step{Kind: status.StepReplace, Names: []string{"books"}}, "bring back books"},
		"moving":           {nil, status.Step{Kind: status.StepReplace, Names: cafe, Servers: moving}, "wait for cafe"},
		"dead":             {nil, status.Step{Kind: status.StepReplace, Names: cafe, Servers: dead}, "bring back cafe"},
		"moving and dead":  {nil, status.Step{Kind: status.StepBringBack, Names: []string{"books", "cafe"}, Servers: moving}, "bring back books"},
		"without a volume": {nil, status.Step{Kind: status.StepReplace, Names: cafe, Servers: dead, Partial: cafe}, "ask cafe to mount"},
		"evicted":          {[]holders.End{evicted}, status.Step{Kind: status.StepMoreSpace}, "ask the operator at once"},
		"full, on notice":  {[]holders.End{notice}, status.Step{Kind: status.StepMoreSpace}, "ask the operators for more space"},
	} {
		if got := (health.Facts{Charter: ch, Ends: c.ends}).PlanFor(c.step); !strings.HasPrefix(got.String(), c.want) {
			t.Errorf("%s: %q does not begin with %q", name, got, c.want)
		}
	}
}
