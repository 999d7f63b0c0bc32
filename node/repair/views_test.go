package repair

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/placement"
)

// views is a vault whose members see different things: each honest one reaches some of the
// holders, and those who lie say what they like. Rows go where the stewards' plans say.
type views struct {
	charter ledger.Charter
	code    erasure.Code
	held    []int             // holder of each row
	liars   []bool            // by member
	silent  [][]time.Duration // by member and holder, how long it has not been reached
	dead    []bool            // by holder
	hostage []bool            // by holder: it drains, and lets nobody copy
	refused time.Duration     // how long it has
	moves   int
}

// lookEvery is how often the stewards of a test look.
const lookEvery = 6 * time.Hour

func newViews(members, holders int, code erasure.Code) *views {
	v := &views{code: code, dead: make([]bool, holders), hostage: make([]bool, holders), liars: make([]bool, members)}
	for i := range members {
		v.charter.Members = append(v.charter.Members, ledger.Member{Operator: key('o', i), Node: key('n', i)})
		v.silent = append(v.silent, make([]time.Duration, holders))
	}
	for row := range code.N {
		v.held = append(v.held, row)
	}
	return v
}

// condition is what a steward makes of everybody's words about a holder.
func (v *views) condition(me, holder int, lie func() time.Duration) Condition {
	var seen []ledger.Sighting
	for m := range v.liars {
		s := ledger.Sighting{Operator: key('o', m), Silent: v.silent[m][holder]}
		if v.liars[m] {
			s.Silent = lie()
		}
		seen = append(seen, s)
	}
	found := v.charter.Silence(key('o', holder), seen)
	return Condition{
		Silent: found.For, Excused: found.Excused, Unconfirmed: found.Unconfirmed, Unreached: v.silent[me][holder] > 0, Leaving: v.hostage[holder],
	}
}

// look has one honest steward plan and carry out what it can.
func (v *views) look(t rapid.TB, me int, lie func() time.Duration) {
	w := newWorld(len(v.dead))
	s := w.add(1, v.code, v.held...)
	for h := range v.dead {
		w.condition[h] = v.condition(me, h, lie)
	}
	if v.refused >= w.view().Grace/hurry {
		for row, h := range v.held {
			if v.hostage[h] {
				w.withheld[s] = append(w.withheld[s], row)
			}
		}
	}
	plan := w.view()
	plan.Me = key('o', me)
	for m := range v.liars {
		plan.Stewards = append(plan.Stewards, Steward{Operator: key('o', m), Alive: true})
	}
	tasks, _ := Plan(plan, 1)
	for _, task := range tasks {
		for _, to := range task.To {
			i := slices.IndexFunc(w.candidates, func(c placement.Candidate) bool { return c.Node == to.Node })
			if v.dead[i] || task.Move && v.hostage[v.held[to.Row]] {
				continue // it does not arrive
			}
			t.Logf("steward %d: row %d goes from %d to %d", me, to.Row, v.held[to.Row], i)
			v.held[to.Row] = i
			v.moves++
		}
	}
}

// pass lets time go by: who is not reached has been silent for longer.
func (v *views) pass(unreached func(member, holder int) bool) {
	for m := range v.silent {
		for h := range v.dead {
			if v.dead[h] || unreached(m, h) {
				v.silent[m][h] += lookEvery
			} else {
				v.silent[m][h] = 0
			}
		}
	}
	v.refused += lookEvery
}

// Members 0 and 1 each cannot reach one honest holder, which all others reach.
func TestOneViewMovesNothing(t *testing.T) {
	v := newViews(4, 7, code36)
	for range 20 {
		v.pass(func(m, h int) bool { return m == 0 && h == 2 || m == 1 && h == 6 })
		for me := range 2 {
			v.look(t, me, nil)
		}
	}
	if v.moves != 0 {
		t.Errorf("%d rows were moved, and no holder was ever down", v.moves)
	}
}

// Whoever lies, and whatever routes are bad: a holder that f+1 honest members reach keeps
// its rows, what dead holders and hostage takers had is elsewhere after a while, and no row
// goes round in circles, although all stewards act at once.
func TestNoViewOfAFewMovesData(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		members := rapid.IntRange(4, 10).Draw(t, "members")
		v := newViews(members, 12, erasure.Code{K: 4, N: 8})
		f := v.charter.Faults()
		for m := range f {
			v.liars[m] = true
		}
		// Of each holder that is alive f+1 honest members have a good route; the holder is
		// no judge of its own.
		blind := make([][]bool, 12)
		for h := range blind {
			blind[h] = make([]bool, members)
			witnesses := slices.DeleteFunc(rapid.Permutation(numbers(f, members)).Draw(t, "good routes"), func(m int) bool { return m == h })
			for _, m := range witnesses[min(f+1, len(witnesses)):] {
				blind[h][m] = rapid.Bool().Draw(t, "blind")
			}
		}
		// One operator fails for good, and one drains and lets nobody copy.
		gone := rapid.IntRange(0, 11).Draw(t, "gone")
		taker := (gone + rapid.IntRange(1, 11).Draw(t, "hostage taker")) % 12
		v.dead[gone], v.hostage[taker] = true, true
		before := slices.Clone(v.held)
		lie := func() time.Duration {
			return rapid.SampledFrom([]time.Duration{0, time.Hour, 1000 * time.Hour}).Draw(t, "lie")
		}
		for range 12 { // three days
			v.pass(func(m, h int) bool { return blind[h][m] })
			for me := f; me < members; me++ {
				v.look(t, me, lie)
			}
		}
		for row, h := range before {
			switch now := v.held[row]; {
			case v.dead[now] || v.hostage[now]:
				t.Errorf("row %d is still with %d, who is gone, or keeps it", row, now)
			case !v.dead[h] && !v.hostage[h] && now != h:
				t.Errorf("row %d has left %d, whom f+1 honest members reach", row, h)
			}
		}
		if v.moves > 2 {
			t.Errorf("%d moves for two holders of one row each", v.moves)
		}
	})
}

func numbers(from, to int) (all []int) {
	for i := from; i < to; i++ {
		all = append(all, i)
	}
	return all
}

// Half of a network that is split does not rebuild what the other half holds: only what is
// in danger, and after a week.
func TestHalfOfASplitNetworkWaits(t *testing.T) {
	grace := 24 * time.Hour
	for _, c := range []struct {
		silent time.Duration
		far    int // holders on the other side
		want   int // rows that are rebuilt
	}{
		{6 * grace, 2, 0}, {6 * grace, 3, 0}, {30 * grace, 2, 0}, {7 * grace, 3, 2}, {30 * grace, 3, 2},
	} {
		w := newWorld(12)
		w.add(1, erasure.Code{K: 4, N: 8}, 0, 1, 2, 3, 4, 5, 6, 7)
		for h := range c.far {
			w.condition[h] = Condition{Silent: c.silent, Unconfirmed: true, Unreached: true}
		}
		tasks, _ := Plan(w.view(), 10)
		rows := 0
		for _, task := range tasks {
			rows += len(task.To)
		}
		if (rows > 0) != (c.want > 0) {
			t.Errorf("%d holders silent for %v: %d rows are rebuilt", c.far, c.silent, rows)
		}
	}
}

// A row that has to leave and cannot be copied is rebuilt from the others; where these are
// too few it is tried again.
func TestHostagesAreRebuilt(t *testing.T) {
	w := newWorld(8)
	s := w.add(1, code36, 0, 1, 2, 3, 4, 5)
	w.condition[4] = Condition{Leaving: true}
	w.withheld[s] = []int{4}
	if task := only(t, w.view()); task.Move || len(task.To) != 1 || task.To[0].Row != 4 || len(task.From) != 5 {
		t.Errorf("task %+v", task)
	}
	w.missing[s] = []int{0, 1, 2}
	w.candidates = w.candidates[3:]
	if task := only(t, w.view()); !slices.ContainsFunc(task.From, func(p Place) bool { return p.Row == 4 }) {
		t.Errorf("the last copy that can help is not asked for: %+v", task)
	}
	delete(w.missing, s)
	v := w.view()
	v.IllCoded = func(ident.CID) bool { return true }
	if task := only(t, v); !task.Move {
		t.Errorf("an ill-coded segment: %+v", task)
	}
}
