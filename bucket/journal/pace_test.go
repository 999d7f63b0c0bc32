package journal

import (
	"testing"
	"time"

	"holdfast/internal/system/memory"
)

func TestTheIntervalFollowsRecentAnswers(t *testing.T) {
	const ms = time.Millisecond
	s := speed{trip: 50 * ms, flushed: never, recent: never}
	for _, step := range []struct {
		name       string
		answers    int
		took, want time.Duration
	}{
		{"the first append", 1, 52 * ms, 5 * ms},
		{"a queue at the holder", 20, 110 * ms, 20 * ms},
		{"a stall", 20, time.Minute, 35 * ms},
		{"soon after the stall", 8, 53 * ms, 5 * ms},
	} {
		for range step.answers {
			s.note(step.took)
		}
		if got := s.interval().Round(ms); got != step.want {
			t.Errorf("%s: %v, want %v", step.name, got, step.want)
		}
	}
}

func TestWhichRecordsFollowOthersToNearbyHolders(t *testing.T) {
	most := memory.Pick(1, 2, fullInFlight)
	for name, c := range map[string]struct {
		size, ahead int
		wanted, due bool
	}{
		"a small transaction, alone":           {1000, 0, true, true},
		"a small transaction, behind a record": {1000, 1, true, false},
		"the end of an upload":                 {2 << 20, most - 1, true, true},
		"the end of an upload, behind many":    {2 << 20, most, true, false},
		"an upload that goes on":               {2 << 20, 0, false, false},
		"a full record":                        {fullBatch, most - 1, false, true},
	} {
		w := &Writer{batch: &Batch{data: make([]byte, c.size), wanted: c.wanted}, bench: &bench{}, alarm: time.NewTimer(never), lastCut: time.Now()}
		for range c.ahead {
			w.flight = append(w.flight, &Batch{sealed: 1000})
		}
		if got := w.due(); got != c.due {
			t.Errorf("%s: due is %v", name, got)
		}
	}
}
