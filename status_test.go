package holdfast

import (
	"slices"
	"testing"

	"holdfast/health"
	"holdfast/health/healthtest"
)

func TestStatusHidesNoConcern(t *testing.T) {
	for _, flaw := range healthtest.Flaws() {
		f := flaw.Facts()
		listed := slices.ContainsFunc(concernsOf(f), func(c Concern) bool { return c.Kind == string(flaw.Kind) })
		st, counts := statusOf(f), health.Has(health.ExitCode.Select(f.Concerns()), flaw.Kind)
		if !listed || st.NeedsAttention != counts || st.Waiting > 0 != (flaw.Kind == health.RequestOpen) ||
			st.Deleted > 0 != (flaw.Kind == health.DeletionUnread) {
			t.Errorf("%s: listed is %v, with %+v", flaw.Kind, listed, st)
		}
	}
}
