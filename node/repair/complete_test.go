package repair

import (
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

func after(v View, d time.Duration) View {
	v.Waited = func(ident.CID, int) time.Duration { return d }
	return v
}

func TestUnplacedShardIsCompletedAtTheSecondLook(t *testing.T) {
	w := newWorld(6)
	w.add(1, code36, 0, 1, 2, 3, 4, custody.Nowhere)
	w.condition[0] = Condition{Silent: time.Hour} // it keeps its shard
	first := after(w.view(), 0)
	none(t, first)
	if task := only(t, after(first, time.Second)); !slices.Equal(task.To, []Place{{5, key('n', 5)}}) {
		t.Errorf("task %+v", task)
	}
	first.Prompt = true
	only(t, first)
}

// The segment is endangered, so a third node in the east may take the shard. It would then never survive the east's loss.
func TestRebootSendsNoShardBeyondTheZoneLimit(t *testing.T) {
	w := newWorld(4)
	for i, zone := range []string{"east", "east", "east", "west"} {
		w.candidates[i].Zone = zone
	}
	w.candidates = append(w.candidates, placement.Candidate{Operator: key('o', 4)})
	w.add(1, erasure.Code{K: 2, N: 4}, 0, 1, 3, custody.Nowhere)
	v := w.view()
	v.Stewards = []Steward{{Operator: key('o', 4), Zone: "west"}}
	none(t, after(v, time.Hour))
	if task := only(t, after(v, v.Grace/hurry)); task.To[0].Node != key('n', 2) {
		t.Errorf("after a long absence: %+v", task)
	}
	v.Candidates[4] = placement.Candidate{Node: key('n', 4), Operator: key('o', 4), Zone: "west", Space: 1 << 40, Weight: placement.Full}
	if task := only(t, after(v, time.Second)); task.To[0].Node != key('n', 4) {
		t.Errorf("after the return: %+v", task)
	}
}

func TestStewardsShareTheCompletions(t *testing.T) {
	const segments = 60
	w := newWorld(6)
	for n := range segments {
		w.add(n, code36, 0, 1, 2, 3, 4, custody.Nowhere)
	}
	v := w.view()
	for i := range 6 {
		v.Stewards = append(v.Stewards, Steward{Operator: key('o', i), Alive: true, Late: i >= 3})
	}
	planned := map[ident.CID]bool{}
	for _, steward := range v.Stewards[:3] {
		v.Me = steward.Operator
		own, _ := Plan(after(v, time.Second), segments)
		all, _ := Plan(after(v, time.Hour), segments)
		for i, task := range own {
			if planned[task.Segment.CID] || all[i].Segment.CID != task.Segment.CID {
				t.Errorf("segment %v has two stewards, or its steward begins with another's part", task.Segment.CID)
			}
			planned[task.Segment.CID] = true
		}
	}
	if len(planned) != segments {
		t.Errorf("%d segments wait for a steward that is late", segments-len(planned))
	}
}
