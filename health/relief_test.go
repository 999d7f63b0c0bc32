package health

import (
	"slices"
	"strings"
	"testing"

	"holdfast/internal/remedy"
	"holdfast/vault/status"
)

func TestADrainComesFirstOnlyIfItEndsTheShortage(t *testing.T) {
	t.Parallel()
	drain, begun := []status.Relief{{Name: "cafe", DownTo: 5 << 20}}, []string{"cafe"}
	for name, c := range map[string]struct {
		room status.Capacity
		want []remedy.Kind
	}{
		"it leaves room to spare":      {status.Capacity{Bytes: 50, AfterDrains: 200, Relief: drain}, []remedy.Kind{HandOver, AddServer}},
		"the alarm would stay":         {status.Capacity{Bytes: 10, AfterDrains: 70, Relief: drain}, []remedy.Kind{AddServer, HandOver}},
		"the alarm would soon be back": {status.Capacity{Bytes: 50, AfterDrains: 120, Relief: drain}, []remedy.Kind{AddServer, HandOver}},
		"no room is left meanwhile":    {status.Capacity{AfterDrains: 200, Relief: drain}, []remedy.Kind{AddServer, HandOver}},
		"nothing can move":             {status.Capacity{Bytes: 50, AfterDrains: 50}, []remedy.Kind{AddServer}},
		"it is under way":              {status.Capacity{Bytes: 50, AfterDrains: 200, Returning: begun}, []remedy.Kind{AwaitSpace, AddServer}},
		"the room has run out since":   {status.Capacity{AfterDrains: 200, Returning: begun}, []remedy.Kind{AddServer, AwaitSpace}},
		"another node stays full":      {status.Capacity{Bytes: 50, AfterDrains: 60, Returning: begun}, []remedy.Kind{AddServer, AwaitSpace}},
	} {
		c.room.Known, c.room.Used, c.room.LimitedBy = true, 900, begun
		plan := NextForRoom(c.room)
		var got []remedy.Kind
		for i, step := range plan {
			got = append(got, step.Kind)
			if isAlternative := i > 0; strings.HasPrefix(step.Text, "or ") != isAlternative {
				t.Errorf("%s: step %d reads %q", name, i, step.Text)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %s", name, plan)
		}
	}
}
