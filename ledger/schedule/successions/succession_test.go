package successions

import (
	"flag"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/seeded"
)

// For a longer run: go test ./ledger/schedule/successions -schedules 1000000
var schedules = flag.Int("schedules", 6000, "how many schedules each search of one succession plays")

var (
	ownerAlone = []int{owner, device}
	noOwner    = []int{0, 1, liar, liar, device}
	allWriters = []int{0, liar, liar, owner, owner, device}
)

// play lets the adversary act, and then honest writers finish from the state that it has left.
func (w *world) play(writers []int) {
	for range 5 + w.random.IntN(70) {
		w.meddle(writers)
	}
	if w.successor() != nil {
		return
	}
	w.wanted = false
	if slices.Contains(writers, owner) && w.random.IntN(2) == 0 {
		w.now++
		w.require(w.drive(owner, nil, w.now), ownerFinishes)
		return
	}
	w.rotate()
}

// rotate gives each member one turn.
func (w *world) rotate() {
	hasMandate := func(m *member) bool { return m.stored != nil }
	allFrozen := !slices.ContainsFunc(w.members[:], func(m *member) bool { return !hasMandate(m) })
	if !slices.ContainsFunc(w.members[:], hasMandate) {
		return
	}
	for range honest + 1 {
		w.now += turnLength - w.now%turnLength
		driver := int(w.now % rotation / turnLength)
		if driver == liar {
			w.interrupt()
			continue
		}
		d := w.members[driver].stored
		expires := d != nil && !w.isStale(d) && w.now+turnLength-d.created >= day // then the turn after it renews
		w.takeTurn(driver)
		if w.successor() != nil {
			return
		}
		w.require(!allFrozen || expires, nextTurnEnds)
	}
	w.require(false, freezeEnds)
}

// outcomes counts what the schedules have reached.
type outcomes struct {
	byOwner, byMembers, byLiar, afterBackups int
	broken                                   map[string]int
}

// search plays schedules. It stops early once the wanted property is broken.
func search(t *testing.T, weak weakness, wanted string, count int, casts ...[]int) outcomes {
	seed, found := seeded.Seed(t), outcomes{broken: map[string]int{}}
	for i := 0; i < count && found.broken[wanted] == 0; i++ {
		w := newWorld(rand.New(rand.NewPCG(seed, uint64(i))), weak)
		w.play(casts[i%len(casts)])
		if w.broken != "" {
			found.broken[w.broken]++
		}
		found.count(w.successor(), w)
	}
	return found
}

func (o *outcomes) count(next *entry, w *world) {
	if next == nil {
		return
	}
	switch next.writer {
	case owner:
		o.byOwner++
	case liar:
		o.byLiar++
	default:
		o.byMembers++
	}
	if w.start(next, deviceLane).Height > 0 {
		o.afterBackups++
	}
}

func TestOwnersSuccession(t *testing.T) {
	t.Parallel()
	found := search(t, sound, "", *schedules, ownerAlone)
	if len(found.broken) > 0 || min(found.byOwner, found.afterBackups) == 0 {
		t.Errorf("a property is broken, or the schedules were about nothing: %+v", found)
	}
}

func TestMembersSuccession(t *testing.T) {
	t.Parallel()
	found := search(t, sound, "", *schedules, noOwner, allWriters)
	t.Logf("%+v", found)
	if len(found.broken) > 0 || min(found.byOwner, found.byMembers, found.byLiar, found.afterBackups) == 0 {
		t.Errorf("a property is broken, or the schedules were about nothing: %+v", found)
	}
}

func TestWeakSuccessionsAreFound(t *testing.T) {
	for _, c := range []struct {
		weak    weakness
		writers []int
		breaks  string
	}{
		{acksFrozen, ownerAlone, nothingLost},
		{followsCharter, ownerAlone, oneSuccessor},
		{hasSecondLane, allWriters, oneSuccessor},
		{needsNoMandate, noOwner, onlyIfWanted},
		{neverStale, noOwner, onlyIfWanted},
		{freeAttempts, noOwner, freezeEnds},
		{freeAttempts, allWriters, ownerFinishes},
		{noRenewal, noOwner, freezeEnds},
		{ownDriverOnly, noOwner, nextTurnEnds},
	} {
		t.Run(string(c.weak), func(t *testing.T) {
			t.Parallel()
			if found := search(t, c.weak, c.breaks, 200_000, c.writers); found.broken[c.breaks] == 0 {
				t.Errorf("the search finds no breach of %q: %+v", c.breaks, found)
			}
		})
	}
}
