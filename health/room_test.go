//go:build slow

package health_test

import (
	"slices"
	"strings"
	"testing"

	"holdfast/health/healthtest"
	"holdfast/health/situation"
	"holdfast/vault/status"
)

func TestAdviceOnRoomBeginsWithALargerOffer(t *testing.T) {
	f := healthtest.Healthy()
	for _, isKept := range []bool{false, true} {
		f.Status.Capacity = status.Capacity{Known: true, Kept: isKept, LimitedBy: []string{"bakery"}}
		for _, text := range []string{
			f.NextForRoom().String(), f.PlanFor(status.Step{Kind: status.StepMoreSpace}).String(), f.PlanFor(status.Step{Kind: status.StepMakeRoom}).String(),
		} {
			if _, first, _ := strings.Cut(text, "holdfast "); !strings.HasPrefix(first, "node volume resize main") {
				t.Errorf("the first command is another: %s", text)
			}
		}
	}
	for _, able := range []int{f.Status.Voters.Able, 0} {
		f.Status.Voters.Able = able
		if plan := f.NextForRoom(); plan.Has(situation.Delete) != (able > 0) || !slices.Contains(plan[0].Names, "bakery") {
			t.Errorf("with %d voters: %s", able, plan)
		}
	}
}
