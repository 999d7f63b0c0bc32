package journal

import (
	"testing"
	"time"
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
