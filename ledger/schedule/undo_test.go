package schedule

import (
	"math/rand/v2"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
)

// Two snapshots share a segment. A release of the first is certified, and may be taken back;
// a release of the second takes the segment once the first is gone for good. Their clients
// die anywhere, and what was signed may be put together at any later time.

// trashTime is how long a member takes the first release back.
const trashTime = 4

// keeper is what an honest member has on its disk about the first release.
type keeper struct {
	now, until int64 // of its clock; until is 0 while it does not hold the certificate
	word       bool  // it has signed that the release is taken back, and that is open
	closed     bool  // it has counted on the release
}

// past reports whether the release is for good here. A member that says so, in whatever it
// signs, has closed it before.
func (k *keeper) past(weak weakness) bool {
	if k.until == 0 || k.word && weak != wordless || k.now < k.until {
		return false
	}
	k.closed = k.closed || weak != uncounted
	return true
}

// undo gives its word, or gives it again.
func (k *keeper) undo() bool {
	if k.until == 0 || !k.word && (k.closed || k.now >= k.until) {
		return false
	}
	k.word = true
	return true
}

// forgeUndo plays one schedule.
func forgeUndo(v vault, random *rand.Rand) *world {
	w := newWorld(v, random)
	keepers := make([]keeper, len(w.honest))
	var words, consents set
	proven := v.members - v.quorum + ledger.Faults(v.members) + 1
	if v.weak == hasty {
		proven--
	}
	erased := false
	for range 10 + random.IntN(50) {
		what, some := random.IntN(6), w.some()
		var past set
		for _, m := range some {
			k := &keepers[m]
			switch what {
			case 0:
				k.now += random.Int64N(4)
			case 1:
				k.now -= min(k.now, random.Int64N(2)) // set right by a little
			case 2:
				if k.until == 0 {
					k.until = k.now + trashTime
				}
			case 3:
				if k.undo() && !w.crash() {
					words = words.with(m)
				}
			case 4:
				if k.past(v.weak) && !w.crash() {
					consents = consents.with(m)
				}
			case 5:
				if k.past(v.weak) && !w.crash() {
					past = past.with(m)
				}
			}
		}
		if past.size()+v.liars >= proven {
			erased = erased || random.IntN(2) == 0
			for m := range keepers { // who has given its word learns that it can come to nothing
				if keepers[m].word && random.IntN(2) == 0 {
					keepers[m].word, keepers[m].closed = false, true
				}
			}
		}
		if w.enough(words) && w.enough(consents) {
			w.breach("the first snapshot is taken back by %b, and the second release, by %b, has what it needs", words, consents)
		}
		if w.enough(words) && erased {
			w.breach("the first snapshot is taken back by %b, and a holder has erased its segments", words)
		}
	}
	return w
}

// A release that was taken back, however late its certificate is made, and another one that
// takes what its snapshots need are never both certified, and nothing of it is erased.
func TestForgedUndo(t *testing.T) {
	some := func(random *rand.Rand) vault {
		n := 4 + random.IntN(4)
		return sound(n, ledger.Faults(n))
	}
	if _, played, found := play(*schedules, seeded.Seed(t), some, forgeUndo); found != "" {
		t.Errorf("after %d schedules: %s", played, found)
	}
}
