package situation

import (
	"testing"

	"holdfast/internal/dev/jargon"
)

func TestALoneOwnerMendsHisOwnClock(t *testing.T) {
	for _, store := range []Store{{Alone: true}, {Elsewhere: true}} {
		if plan := store.MendClock(); len(plan) == 0 || jargon.SpeaksOfNetwork(plan.String()) {
			t.Errorf("%+v: %q", store, plan)
		}
	}
	if plan := (Store{}).MendClock(); plan != nil {
		t.Errorf("a network is told %q", plan)
	}
}
