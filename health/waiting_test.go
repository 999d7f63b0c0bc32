//go:build slow

package health_test

import (
	"strings"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/internal/typed"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
)

func TestEachStepOfADepartureSaysWhatIsDue(t *testing.T) {
	due, first := healthtest.Now().Add(time.Hour), []string{"Anna", "Ben"}
	for _, c := range []struct {
		guarded   bool
		pending   holders.Pending
		want, not string
	}{
		{false, holders.Pending{}, "step 1: the owner invites", health.HintFollow().String()},
		{false, holders.Pending{Request: "0123456789", Appoints: first, Due: due}, "step 2 is due on " + typed.FormatTime(due), "invites"},
		{false, holders.Pending{Request: "0123456789", Appoints: first, Passed: true}, "due now: holdfast vault change 01234567 ", "invites"},
		{true, holders.Pending{}, "to request it, the owner runs: " + health.HintFollow().String(), "invites"},
		{true, holders.Pending{Request: "0123456789", Missing: 2, Undecided: first}, "Anna and Ben must approve it", health.HintFollow().String()},
		{true, holders.Pending{Request: "0123456789", Due: due}, "due on " + typed.FormatTime(due) + ": " + health.HintFollow().String(), "must approve"},
		{true, holders.Pending{Request: "0123456789", Due: due, Passed: true}, "due now: " + health.HintFollow().String(), "must approve"},
	} {
		ch := healthtest.Healthy().Charter
		if !c.guarded {
			ch.Guardians = nil
		}
		r := &holders.Remedy{Steps: []holders.Step{{}}, Closed: true, Waits: true, Unguarded: !c.guarded, Pending: c.pending}
		got := health.EndNotice{{Kind: holders.EndDeparture, Remedy: r}}.Next(ch)
		if !strings.Contains(got.String(), c.want) || strings.Contains(got.String(), c.not) {
			t.Errorf("with %+v the step is %q; want %q and no %q", c.pending, got, c.want, c.not)
		}
	}
}

func TestAnUrgentChangeAgreesWithTheDeparture(t *testing.T) {
	for _, steps := range [][]holders.Step{nil, {{}}} {
		f := healthtest.Healthy()
		f.Charter.Guardians = nil
		f.Due = []follow.Item{{Kind: follow.Leaves, Urgent: true, Waits: steps != nil}}
		f.Ends = []holders.End{{Kind: holders.EndDeparture, Remedy: &holders.Remedy{Steps: steps, Closed: true, Unguarded: true}}}
		if all := f.Concerns(); len(all) < 2 || all[1].Kind != health.ChangeUrgent || all[0].Next != all[1].Next {
			t.Errorf("the concerns are %q", all)
		}
	}
}
