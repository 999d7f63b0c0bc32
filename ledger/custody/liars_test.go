package custody_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
)

var liarsSeed = flag.Uint64("liars.seed", 0, "play this seed alone")

var liarsCount = flag.Uint64("liars.count", 400, "how many schedules TestLiarsGainNothing plays")

// rules are those by which members count later receipts. A test that leaves one out has to
// find what it is for.
type rules struct {
	anyRow  bool // a receipt takes a shard from a holder that has it
	noShare bool // an operator gets n-k shards, not an even share
	oneWord bool // one member is believed that others count a receipt
}

// liars are operators who sign for shards that they do not have, at any time and in any
// order, and members, at most f, who tell everybody that these receipts count.
type liars struct {
	random    *rand.Rand
	rules     rules
	m         *custody.Map
	code      erasure.Code
	operators int
	liars     int // the first so many operators
	faults    int
	body      []int
	has       map[[2]int]bool // row, honest operator
	lost      []bool          // rows that an honest holder has ever lost
	all       []custody.Claim // of liars
	honest    []*honestMember
	clock     int64
}

// honestMember is a member that follows the rules.
type honestMember struct {
	counts []custody.Claim
	told   map[ident.CID]map[int]bool // by receipt: members that count it
}

func newLiars(seed uint64, r rules) *liars {
	random := rand.New(rand.NewPCG(seed, 1))
	l := &liars{random: random, rules: r, m: custody.New(), operators: 4 + random.IntN(17), has: map[[2]int]bool{}}
	for i := range l.operators {
		key := ident.NewPrivateKey(ident.SumRaw(fmt.Append(nil, "operator ", i)).Hash()).Public()
		l.m.Holder(custody.Holder{Node: key, Operator: key})
	}
	l.code, _ = erasure.ForOperators(l.operators)
	if random.IntN(3) == 0 {
		l.code = erasure.Code{K: 4, N: 8}
	}
	l.faults = (l.operators - 1) / 3
	l.liars = 1 + random.IntN(max(l.operators/2, 1))
	order := random.Perm(l.operators)
	for row := range l.code.N {
		o := order[row%l.operators]
		l.body = append(l.body, o)
		l.has[[2]int{row, o}] = o >= l.liars
	}
	l.lost = make([]bool, l.code.N)
	for range l.operators - l.faults {
		l.honest = append(l.honest, &honestMember{told: map[ident.CID]map[int]bool{}})
	}
	return l
}

func (l *liars) most() int {
	if l.rules.noShare {
		return l.code.N - l.code.K
	}
	return l.code.Share(l.operators)
}

// held is who holds what in a member's eyes.
func (l *liars) held(h *honestMember) []int {
	held := slices.Clone(l.body)
	l.m.Settle(held, slices.Clone(h.counts), l.most())
	return held
}

// offer shows a member a claim that is new, or that another member counts.
func (l *liars) offer(h *honestMember, c custody.Claim, from int) {
	if slices.Contains(h.counts, c) {
		return
	}
	held := l.held(h)
	var left []int
	for row, o := range held {
		if l.rules.anyRow || o >= l.liars && !l.has[[2]int{row, o}] { // liars pass their audits
			left = append(left, row)
		}
	}
	ok := l.m.MayTake(held, c.Index, l.m.Holders()[c.Holder].Operator, l.most(), left)
	if !ok && from >= 0 {
		if h.told[c.Receipt] == nil {
			h.told[c.Receipt] = map[int]bool{}
		}
		h.told[c.Receipt][from] = true
		ok = len(h.told[c.Receipt]) > l.faults || l.rules.oneWord
	}
	if ok {
		h.counts = append(h.counts, c)
	}
}

func (l *liars) claim(row, operator int, time int64) custody.Claim {
	return custody.Claim{Index: row, Holder: operator, Time: time, Receipt: ident.SumRaw(fmt.Append(nil, row, " ", operator, " ", time))}
}

// step does one thing at random.
func (l *liars) step() {
	l.clock++
	row, h := l.random.IntN(l.code.N), l.honest[l.random.IntN(len(l.honest))]
	switch l.random.IntN(8) {
	case 0: // an honest holder loses a row
		if o := l.held(h)[row]; o >= l.liars && l.random.IntN(4) == 0 {
			l.has[[2]int{row, o}], l.lost[row] = false, true
		}
	case 1: // an honest steward repairs one that is lost
		if o, to := l.held(h)[row], l.liars+l.random.IntN(l.operators-l.liars); o >= l.liars && !l.has[[2]int{row, o}] {
			l.has[[2]int{row, to}] = true
			for _, other := range l.honest {
				l.offer(other, l.claim(row, to, l.clock), -1)
			}
		}
	case 2, 3, 4: // a liar signs, and shows it to some
		c := l.claim(row, l.random.IntN(l.liars), l.random.Int64N(l.clock+20))
		l.all = append(l.all, c)
		for _, other := range l.honest {
			if l.random.IntN(2) == 0 {
				l.offer(other, c, -1)
			}
		}
	case 5: // lying members tell that all of it counts
		for member := range l.faults {
			for _, c := range l.all {
				l.offer(h, c, len(l.honest)+member)
			}
		}
	default: // members tell each other what they count
		from := l.random.IntN(len(l.honest))
		for _, c := range slices.Clone(l.honest[from].counts) {
			l.offer(h, c, from)
		}
	}
}

// broken says what the liars have gained: a row that no honest holder has ever lost, or more
// rows than placement would have given to one of them.
func (l *liars) broken() string {
	for i, h := range l.honest {
		held, by := l.held(h), map[int]int{}
		for row, o := range held {
			if o < l.liars && l.body[row] != o && !l.lost[row] && l.body[row] >= l.liars {
				return fmt.Sprintf("member %d: liar %d holds row %d, which its holder has", i, o, row)
			}
			if by[o]++; o < l.liars && by[o] > l.code.Share(l.operators) {
				return fmt.Sprintf("member %d: liar %d holds %d rows of a %d/%d code among %d operators", i, o, by[o], l.code.K, l.code.N, l.operators)
			}
		}
	}
	return ""
}

func play(seed uint64, r rules) string {
	l := newLiars(seed, r)
	for range 120 {
		l.step()
		if found := l.broken(); found != "" {
			return found
		}
	}
	return ""
}

// Whoever signs for the shards of others, at whatever time, gets none that its holder has.
func TestLiarsGainNothing(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "many rounds by one goroutine")
	from, to := uint64(1), *liarsCount
	if *liarsSeed > 0 {
		from, to = *liarsSeed, *liarsSeed
	}
	for seed := from; seed <= to; seed++ {
		if found := play(seed, rules{}); found != "" {
			t.Fatalf("-liars.seed %d: %s", seed, found)
		}
	}
}

// Each rule is needed: without it the search finds what the liars gain.
func TestWeakRulesOfCustodyAreFound(t *testing.T) {
	race.Skip(t, "many rounds by one goroutine")
	for name, r := range map[string]rules{"a holder that serves is displaced": {anyRow: true}, "n-k rows for one": {noShare: true}, "one member is believed": {oneWord: true}} {
		found := ""
		for seed := uint64(1); found == "" && seed <= 1500; seed++ {
			found = play(seed, r)
		}
		if found == "" {
			t.Errorf("%s: nothing is found", name)
		}
		t.Logf("%s: %s", name, found)
	}
}

// With 40 operators and a code of 4/8, five who sign for a row of every segment can destroy
// no more segments together than placement has given them.
func TestFiveOfFortyGatherNothing(t *testing.T) {
	race.Skip(t, "many rounds by one goroutine")
	const operators, liars, segments = 40, 5, 10000
	random, m, code := rand.New(rand.NewPCG(40, 5)), custody.New(), erasure.Code{K: 4, N: 8}
	for i := range operators {
		key := ident.NewPrivateKey(ident.SumRaw(fmt.Append(nil, "operator ", i)).Hash()).Public()
		m.Holder(custody.Holder{Node: key, Operator: key})
	}
	dead := func(held []int) int {
		left := 0
		for _, h := range held {
			if h >= liars {
				left++
			}
		}
		return min(max(code.K-left, 0), 1)
	}
	before, after, unruled := 0, 0, 0
	for s := range segments {
		held := random.Perm(operators)[:code.N]
		var all, counted []custody.Claim
		for liar := range liars {
			for row, h := range held {
				c := custody.Claim{Index: row, Holder: liar, Time: int64(liar*100 + row), Receipt: ident.SumRaw(fmt.Append(nil, s, liar, row))}
				if h >= liars && row%liars == liar {
					all = append(all, c)
				}
				if m.MayTake(held, row, m.Holders()[liar].Operator, code.Share(operators), nil) {
					counted = append(counted, c)
				}
			}
		}
		before += dead(held)
		without := slices.Clone(held)
		m.Settle(without, all, 1)
		unruled += dead(without)
		m.Settle(held, counted, code.Share(operators))
		after += dead(held)
	}
	t.Logf("of %d segments: %d by placement, %d after their receipts, %d if members asked nothing", segments, before, after, unruled)
	if after != before || unruled < segments/2 {
		t.Errorf("%d segments, not %d; %d without the rule", after, before, unruled)
	}
}
