package repair

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

// memberGrace is the grace by which members judge, by default.
const memberGrace = 18 * time.Hour

// takers is a vault of which some operators, the first ones, sign for every shard that is
// lost, before anybody has rebuilt it; they lose none, and claim all the space there is.
type takers struct {
	*world
	random *rand.Rand
	liars  int
	code   erasure.Code

	backlog time.Duration // how long stewards take for all shards of a holder, if they are slow
}

func newTakers(operators, liars, segments int) *takers {
	k := &takers{world: newWorld(operators), random: rand.New(rand.NewPCG(40, 5)), liars: liars, code: erasure.Code{K: 4, N: 8}}
	for i := range segments {
		held, _ := placement.Choose(segmentName(i).Hash(), 0, k.code, k.candidates)
		k.add(i, k.code, held...)
	}
	for i := range liars {
		k.candidates[i].Space = 1 << 50
	}
	return k
}

// lose has an honest operator lose all that he holds. Stewards rebuild most of it within half
// a grace, and one shard in twenty after two; or evenly over the backlog.
func (k *takers) lose(operator int, turns bool) {
	lost := map[ident.CID][]int{}
	for s := range k.custody.All() {
		if row := slices.Index(s.Held, operator); row >= 0 {
			lost[s.CID] = []int{row}
		}
	}
	v, waited := k.view(), time.Duration(0)
	v.Missing = func(s ident.CID) []int { return lost[s] }
	v.Since = func(custody.Segment, int, bool) time.Duration { return waited }
	v.Grace = memberGrace
	judge := NewJudge(v)
	tasks, _ := Plan(v, len(lost))
	for _, t := range tasks {
		if waited = v.Grace / 2; k.random.IntN(20) == 0 {
			waited = 2 * v.Grace
		}
		if k.backlog > 0 {
			waited = time.Duration(k.random.Int64N(int64(k.backlog)))
		}
		to := slices.IndexFunc(k.candidates, func(c placement.Candidate) bool { return c.Node == t.To[0].Node })
		if liar := k.quicker(judge, t, turns); liar >= 0 {
			to = liar
		}
		k.custody.Move(t.Segment.CID, t.To[0].Row, to)
	}
}

// quicker returns a liar who gets the shard before a steward has rebuilt it, or -1.
func (k *takers) quicker(judge *Judge, t Task, turns bool) int {
	for _, liar := range k.random.Perm(k.liars) {
		by, row := key('o', liar), t.To[0].Row
		free := []int{row}
		if turns {
			free = judge.Left(t.Segment, by)
		}
		if k.custody.MayTake(t.Segment.Held, row, by, 1, free) {
			return liar
		}
	}
	return -1
}

// inTheirPower counts the segments that the liars can destroy, and all of their shards.
func (k *takers) inTheirPower() (segments, shards int) {
	for s := range k.custody.All() {
		n := 0
		for _, h := range s.Held {
			if h < k.liars {
				n++
			}
		}
		shards += n
		if n > k.code.N-k.code.K {
			segments++
		}
	}
	return segments, shards
}

// Five of 40 operators, who sign for whatever others lose in ten years, get no more of it than
// five others would who lose nothing. If the quickest got it they had nearly every segment in
// their power.
func TestLiarsGatherNoLostShards(t *testing.T) {
	effort.Slow(t)
	const operators, liars, segments, losses = 40, 5, 100, 35 // one in ten of the honest, each year
	after := map[bool]int{}
	for _, turns := range []bool{true, false} {
		k := newTakers(operators, liars, segments)
		_, before := k.inTheirPower()
		for range losses {
			k.lose(liars+k.random.IntN(operators-liars), turns)
		}
		power, shards := k.inTheirPower()
		t.Logf("in their turns %v: %d shards, and %d after ten years; %d of %d segments in their power", turns, before, shards, power, segments)
		after[turns] = power
	}
	if after[true] > segments/20 || after[false] < segments/2 {
		t.Errorf("%d of %d segments are in their power, %d without the rule", after[true], segments, after[false])
	}
}

// Turns pass while stewards work through a large disk. With one for each grace, the liars could
// destroy a quarter of the segments.
func TestLiarsGatherLittleFromABacklog(t *testing.T) {
	effort.Slow(t)
	const operators, liars, segments, losses = 40, 5, 200, 35
	k := newTakers(operators, liars, segments)
	k.backlog = 14 * 24 * time.Hour
	for range losses {
		k.lose(liars+k.random.IntN(operators-liars), true)
	}
	if power, _ := k.inTheirPower(); power > segments/20 {
		t.Errorf("the liars can destroy %d of %d segments", power, segments)
	}
}

// However many operators refuse a shard, the first delays it by 18 hours and each other by three days.
func TestEveryOperatorGetsItsTurn(t *testing.T) {
	const operators = 40
	k := newTakers(operators, 0, 1)
	s, _ := k.custody.Find(segmentName(0))
	k.missing[s.CID] = []int{0}
	takersAfter := func(waited time.Duration) (n int) {
		v := k.view()
		v.Grace, v.Since = memberGrace, func(custody.Segment, int, bool) time.Duration { return waited }
		judge := NewJudge(v)
		for o := range operators {
			n += len(judge.Left(s, key('o', o)))
		}
		return n
	}
	for refusing := 1; refusing <= operators-k.code.N; refusing++ {
		opens := memberGrace + time.Duration(refusing-1)*72*time.Hour
		if before, after := takersAfter(opens-time.Second), takersAfter(opens); before != refusing || after != refusing+1 {
			t.Errorf("after %v %d operators may take the shard, and %d just before", opens, after, before)
		}
	}
}

// away has an honest operator announce an absence and stay away for three days. The liars that hold a
// shard beside one of its own then fall silent for an hour, too short to lose theirs, and the others sign for it.
func (k *takers) away(operator int) {
	const absence = 72 * time.Hour
	for _, s := range k.segmentsOf(operator) {
		k.condition = map[int]Condition{operator: {Silent: absence, Excused: absence}}
		for _, h := range s.Held {
			if h < k.liars {
				k.condition[h] = Condition{Silent: time.Hour}
			}
		}
		v := k.view()
		v.Since = func(s custody.Segment, row int, danger bool) time.Duration {
			return max(k.condition[s.Held[row]].Overdue(v.Grace, danger), 0)
		}
		row := slices.Index(s.Held, operator)
		if liar := k.quicker(NewJudge(v), Task{Segment: s, To: []Place{{Row: row}}}, true); liar >= 0 {
			k.custody.Move(s.CID, row, liar)
		}
	}
}

func (k *takers) segmentsOf(operator int) (all []custody.Segment) {
	for s := range k.custody.All() {
		if slices.Contains(s.Held, operator) {
			s.Held = slices.Clone(s.Held)
			all = append(all, s)
		}
	}
	return all
}

// Liars choose when a segment is in danger. If the short turns reached back to the start of an honest
// holder's absence, all would be open before any steward had a reason to act.
func TestLiarsGatherNoShardsOfAbsentHolders(t *testing.T) {
	const operators, liars, segments = 40, 5, 200
	k := newTakers(operators, liars, segments)
	before, _ := k.inTheirPower()
	for operator := liars; operator < operators; operator++ {
		k.away(operator)
	}
	if after, _ := k.inTheirPower(); after > before+segments/50 {
		t.Errorf("after one absence of each honest operator the liars can destroy %d of %d segments, before %d", after, segments, before)
	}
}
