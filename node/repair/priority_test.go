package repair

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
)

// street is five members of ten vaults, of which every segment lacks the shard of member 4.
type street struct {
	vaults  []*world
	members []*worker
	done    map[ident.CID]time.Duration // when a shard has arrived
	rebuilt int
}

// worker is a member that rebuilds one shard at a time.
type worker struct {
	operator int
	takes    time.Duration // for one shard
	free     time.Duration // when it can begin the next
	planned  time.Duration
	tasks    []Task
}

const (
	streetSegments = 1000
	streetShift    = 30 * time.Second // for which a plan is followed
)

// newStreet has member 4 take part if it has only lost its disk. Lines have 2 to 20 Mbit/s.
func newStreet(seed uint64, wiped bool) *street {
	random := rand.New(rand.NewPCG(seed, 108))
	s := &street{done: map[ident.CID]time.Duration{}}
	for range 10 {
		s.vaults = append(s.vaults, newWorld(6))
	}
	for n := range streetSegments {
		w := s.vaults[random.IntN(len(s.vaults))]
		w.missing[w.add(int(seed)*streetSegments+n, erasure.Code{K: 2, N: 5}, 0, 1, 2, 3, 4)] = []int{4}
	}
	for operator := range 5 {
		if operator < 4 || wiped {
			s.members = append(s.members, &worker{operator: operator, takes: 128 * time.Second / time.Duration(2+random.IntN(19))})
		}
	}
	return s
}

// plan returns enough tasks for a shift. Unless ownFirst, they are in the order of their vaults and CIDs.
func (s *street) plan(m *worker, ownFirst bool) (tasks []Task) {
	for _, w := range s.vaults {
		v := after(w.view(), m.free)
		v.Me = key('o', m.operator)
		for _, other := range s.members {
			v.Stewards = append(v.Stewards, Steward{Operator: key('o', other.operator), Alive: true})
		}
		v.Missing = func(segment ident.CID) []int {
			if s.has(segment, m.free) {
				return nil
			}
			return w.missing[segment]
		}
		if ownFirst {
			some, _ := Plan(v, 5)
			tasks = append(tasks, some...)
		} else if len(tasks) < 5 {
			all, _ := Plan(v, streetSegments)
			slices.SortFunc(all, func(a, b Task) int { return a.Segment.CID.Compare(b.Segment.CID) })
			tasks = append(tasks, all...)
		}
	}
	if ownFirst {
		slices.SortFunc(tasks, Task.Compare)
	}
	return tasks
}

func (s *street) has(segment ident.CID, now time.Duration) bool {
	at, begun := s.done[segment]
	return begun && at <= now
}

// repair returns when the last shard has arrived.
func (s *street) repair(ownFirst bool) (end time.Duration) {
	for {
		m := slices.MinFunc(s.members, func(a, b *worker) int { return cmp.Compare(a.free, b.free) })
		if len(s.done) == streetSegments {
			end = 0
			for _, at := range s.done {
				end = max(end, at)
			}
			if end <= m.free {
				return end
			}
		}
		if len(m.tasks) == 0 || m.free-m.planned >= streetShift {
			m.tasks, m.planned = s.plan(m, ownFirst), m.free
		}
		if len(m.tasks) == 0 {
			m.free += time.Minute
			continue
		}
		segment := m.tasks[0].Segment.CID
		m.tasks = m.tasks[1:]
		if !s.has(segment, m.free) { // a steward asks the new holder first
			m.free += m.takes
			s.done[segment] = min(cmp.Or(s.done[segment], Forever), m.free)
			s.rebuilt++
		}
	}
}

func TestLongRepairRebuildsFewShardsTwice(t *testing.T) {
	for seed := range uint64(4) {
		wiped := seed%2 == 1
		s := newStreet(seed, wiped)
		end := s.repair(true)
		t.Logf("seed %d, wiped %v: %d rebuilds in %v", seed, wiped, s.rebuilt, end)
		if s.rebuilt > streetSegments*11/10 {
			t.Errorf("seed %d, wiped %v: %d rebuilds for %d shards", seed, wiped, s.rebuilt, streetSegments)
		}
	}
}

func TestOwnPartFirstIsNoSlowerBesideIdleMembers(t *testing.T) {
	ends := map[bool]time.Duration{}
	for _, ownFirst := range []bool{true, false} {
		s := newStreet(4, false)
		s.members[0].free, s.members[1].takes = Forever, time.Hour
		ends[ownFirst] = s.repair(ownFirst)
	}
	if ends[true] > ends[false] {
		t.Errorf("the repair takes %v, and %v in the order of CIDs", ends[true], ends[false])
	}
}

// Moves are shared like rebuilds, and no member's own part comes before a segment that is more endangered.
func TestOwnPartComesFirstAmongEquals(t *testing.T) {
	const segments = 40
	w := newWorld(8)
	for n := range segments {
		w.add(n, code36, 0, 1, 2, 3, 4, 5)
	}
	w.condition[5] = Condition{Leaving: true}
	w.missing[segmentName(0)] = []int{4}
	v := w.view()
	for i := range 4 {
		v.Stewards = append(v.Stewards, Steward{Operator: key('o', i), Alive: true})
	}
	for _, steward := range v.Stewards {
		v.Me = steward.Operator
		rank := func(task Task) int { return slices.Index(Order(task.Segment.CID, v.Stewards), steward) }
		tasks, _ := Plan(v, segments)
		if len(tasks) != segments || tasks[0].Segment.CID != segmentName(0) {
			t.Fatalf("%d tasks, or the endangered segment is not the first", len(tasks))
		}
		for i := 2; i < len(tasks); i++ {
			a, b := tasks[i-1], tasks[i]
			ascends := a.Segment.CID.Compare(b.Segment.CID) < 0
			isMisplaced := rank(a) == rank(b) && ascends != (rank(a) == 0)
			if rank(a) > rank(b) || isMisplaced {
				t.Errorf("task %d of rank %d follows one of rank %d, ascending: %v", i, rank(b), rank(a), ascends)
			}
		}
	}
}
