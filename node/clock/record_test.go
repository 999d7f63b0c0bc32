//go:build slow

package clock

import (
	"math/rand/v2"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
)

// However long a node has slept, a start after a power cut finds a time that is less than staleAfter before its last act.
func TestNoActIsFarAheadOfTheRecordedTime(t *testing.T) {
	t.Parallel()
	random, dir := rand.New(rand.NewPCG(seeded.Seed(t), 0)), t.TempDir()
	m := &machine{wall: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), count: 3}
	w := m.on(t, dir)
	must(t, w.Remember())
	for range 200 {
		pause := time.Second << random.IntN(18)
		switch random.IntN(4) {
		case 0:
			m.sleep(pause)
		case 1:
			must(t, w.Remember())
		default:
			m.pass(pause)
		}
		if random.IntN(2) == 0 {
			continue
		}
		must(t, w.DoubtOrRecord())
		if recorded := m.on(t, dir).last; m.wall.Sub(recorded) >= staleAfter {
			t.Fatalf("the node has acted at %v, and recorded %v", m.wall, recorded)
		}
	}
	last := m.on(t, dir).last
	m.wall = m.wall.Add(24 * time.Hour)
	m.pass(time.Hour)
	if w.DoubtOrRecord() == nil || !m.on(t, dir).last.Equal(last) {
		t.Error("a jump during a sleep was trusted or recorded")
	}
}
