package schedule

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
)

// lock splits the votes of a lane at the last attempt that its members go to. Who has the
// lane's key can do that, and wants no entry to follow.
func lock(w *world, lane int) {
	last := place{0, lane, 1, w.now}
	if w.weak == timeless {
		last.attempt = math.MaxInt64
	}
	twins := [2]subject{}
	for i := range twins {
		twins[i] = subject{last, w.add(entry{lane: lane, height: 1})}
	}
	for _, m := range w.honest {
		w.question(m, last)
	}
	for i, m := range w.honest {
		w.ask(m, twins[i%2])
	}
}

// goesOn plays one such schedule, after which an honest writer begins.
func goesOn(v vault, random *rand.Rand) bool {
	w := newWorld(v, random)
	lock(w, deviceLane)
	w.now += int64(time.Second / time.Millisecond)
	net := &network{w: w}
	return calm(net, newWriter(w, net, deviceLane), 60)
}

// TestLockedLane: time opens new attempts, so that no lane is locked for ever.
func TestLockedLane(t *testing.T) {
	s := seeded.Seed(t)
	stuck := false
	for i := range min(*schedules, 1000) {
		random := rand.New(rand.NewPCG(s, uint64(i)))
		n := 4 + random.IntN(4)
		if !goesOn(sound(n, ledger.Faults(n)), random) {
			t.Fatalf("schedule %d of %d: the lane is locked", i, n)
		}
		// The first that is stuck is enough: it takes long to find out.
		stuck = stuck || !goesOn(vault{4, 1, 3, timeless}, random)
	}
	if !stuck {
		t.Error("without clocks no lane was locked")
	}
}
