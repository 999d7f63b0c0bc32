package journal

import (
	"fmt"
	"math/bits"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
)

// The model has an old writer that appends two records, changes its seats and commits, and a successor that
// fences it. Either may stop after any step, which is a crash. One holder is faulty: it confirms every append,
// ignores the fence, and answers the successor as it likes. That includes all that a wiped holder does.
// Both records may be in flight at once. An append arrives at any time or never, and one that has overtaken the
// append before it in its log is refused, and may arrive again.

const (
	modelRecords = 2
	modelHolders = 5
)

// modelLists are the holders of each row before and after the change of seats.
var modelLists = [2][4]int{{0, 1, 2, 3}, {0, 1, 2, 4}}

type weakness int

const (
	sound weakness = iota
	noFence
	smallQuorum
	anyCut
	noCheck
	noCondition
	oneList
	anyOrder
)

type rules struct {
	weakness
	faults   int
	faulty   int
	takeover bool // the successor has another lane
}

// The steps of the change of seats.
const (
	oldSeats  = iota
	bothNamed // a commit names both lists
	switched  // the check has passed
	newNamed  // a commit names the new list alone
)

var namedLists = [][]int8{oldSeats: {0}, bothNamed: {0, 1}, newNamed: {1}}

type modelCommit struct{ step, covered int8 }

type world struct {
	has     [modelHolders]uint8 // records, as bits
	fenced  uint8               // holders, as bits
	list    [modelRecords]int8  // on which each record is written
	written int8
	acked   int8
	step    int8
	commit  modelCommit // the old writer's newest

	claimed, synced, decided, done bool
	seen                           modelCommit
	cut                            int8
	promised                       bool // the invariants apply to this cut
}

func (r rules) seating(list int8) Seating {
	s := Seating{K: 2, Faults: r.faults}
	for _, h := range modelLists[list] {
		s.Seats = append(s.Seats, Seat{ident.PublicKey{byte(h + 1)}, ident.PublicKey{byte(h + 1)}})
	}
	return s
}

// question is what the real rules were asked. Their answers are remembered, for speed.
type question struct {
	list    int8
	answers [4]Answer
}

type ruling struct {
	enough  bool // the rows that go on
	verdict Verdict
}

func (r search) ask(list int8, answer func(holder int) Answer) ruling {
	q := question{list: list}
	for row, h := range modelLists[list] {
		q.answers[row] = answer(h)
	}
	got, known := r.rulings[q]
	if !known {
		s, answers := r.seating(list), q.answers
		got = ruling{s.Enough(func(row int) bool { return answers[row] == GoesOn }), s.Judge(func(row int) Answer { return answers[row] })}
		r.rulings[q] = got
	}
	return got
}

type search struct {
	rules
	rulings map[question]ruling
}

func (r search) oldWriter(w world, next func(world)) {
	if w.written < modelRecords {
		n := w
		if n.written++; w.step >= switched {
			n.list[w.written] = 1
		}
		next(n)
	}
	for rec := range w.written {
		for _, h := range modelLists[w.list[rec]] {
			inOrder := rec == 0 || w.list[rec] != w.list[0] || w.has[h]&1 != 0
			if n := w; h != r.faulty && inOrder && (w.fenced>>h&1 == 0 || r.weakness == noFence) {
				n.has[h] |= 1 << rec
				next(n)
			}
		}
	}
	if n := w; w.acked < w.written && r.durable(w, w.acked) {
		n.acked++
		next(n)
	}
	if n := w; r.weakness == anyOrder && w.written > 0 && r.durable(w, w.written-1) {
		n.acked = w.written
		next(n)
	}
	// In one lane, a commit is refused if the successor's came first.
	mayCommit := r.takeover || !w.done
	switch n := w; {
	case w.step == oldSeats && mayCommit:
		n.step, n.commit = bothNamed, modelCommit{bothNamed, w.acked}
		next(n)
	case w.step == bothNamed && (!w.claimed || r.weakness == noCheck):
		n.step = switched
		next(n)
	case w.step == switched && mayCommit && (w.acked == w.written || w.list[w.acked] == 1):
		n.step, n.commit = newNamed, modelCommit{newNamed, w.acked}
		next(n)
	}
}

func (r search) durable(w world, rec int8) bool {
	rows := 0
	return r.ask(w.list[rec], func(h int) Answer {
		if h != r.faulty && w.has[h]>>rec&1 == 0 {
			return Ends
		}
		rows++
		return GoesOn
	}).enough || r.weakness == smallQuorum && rows >= 2
}

func (r search) successor(w world, next func(world)) {
	switch n := w; {
	case r.takeover && !w.claimed:
		n.claimed = true
		next(n)
	case !w.synced:
		n.synced, n.seen = true, w.commit
		next(n)
	case !w.decided:
		for h := range modelHolders {
			if n := w; h != r.faulty {
				n.fenced |= 1 << h
				next(n)
			}
		}
		for _, answer := range []Answer{Unheard, Ends, GoesOn} {
			for delivers := range int8(modelRecords + 1) {
				r.decide(w, answer, delivers, next)
			}
		}
	case !w.done && (r.takeover || w.seen == w.commit || r.weakness == noCondition):
		n.done = true
		next(n)
	}
}

// decide cuts the chain. The fenced holders are the heard ones; the faulty one gives an answer, and true rows of some records.
func (r search) decide(w world, answer Answer, delivers int8, next func(world)) {
	lists := namedLists[w.seen.step]
	if r.weakness == oneList {
		lists = lists[:1]
	}
	var asked uint8
	for _, list := range lists {
		for _, h := range modelLists[list] {
			asked |= 1 << h
		}
	}
	decodes := func(rec int8) bool {
		var rows uint8
		for row, h := range modelLists[w.list[rec]] {
			if asked>>h&1 != 0 && (w.fenced>>h&1 != 0 && w.has[h]>>rec&1 != 0 || h == r.faulty && answer != Unheard && rec < delivers) {
				rows |= 1 << row
			}
		}
		return bits.OnesCount8(rows) >= 2
	}
	for w.cut = w.seen.covered; w.cut < w.written && decodes(w.cut); {
		w.cut++
	}
	verdict := Certain
	for _, list := range lists {
		verdict = min(verdict, r.ask(list, func(h int) Answer {
			switch {
			case h == r.faulty:
				return answer
			case w.fenced>>h&1 == 0:
				return Unheard
			case w.has[h]>>w.cut != 0:
				return GoesOn
			}
			return Ends
		}).verdict)
	}
	if r.weakness == anyCut {
		verdict = Certain
	}
	missing := asked &^ w.fenced // unheard or faulty
	if w.decided, w.promised = true, verdict == Certain || bits.OnesCount8(missing) <= 1; verdict != Undecided {
		next(w)
	}
}

// explore visits every state, and returns one in which the successor writes without a record that the old writer
// has acknowledged, before the cut (I1) or after it (I2).
func explore(under rules) (bad *world, states, finished int) {
	r := search{under, map[question]ruling{}}
	seen, todo := map[world]struct{}{{}: {}}, []world{{}}
	next := func(w world) {
		if _, ok := seen[w]; !ok && (w.promised || !w.decided) {
			seen[w], todo = struct{}{}, append(todo, w)
		}
	}
	for len(todo) > 0 {
		w := todo[len(todo)-1]
		if todo = todo[:len(todo)-1]; w.done {
			if finished++; w.acked > w.cut {
				return new(w), len(seen), finished
			}
		}
		r.oldWriter(w, next)
		r.successor(w, next)
	}
	return nil, len(seen), finished
}

func TestModelKeepsWhatWasAcknowledged(t *testing.T) {
	race.Skip(t, race.Sequential)
	// The holders 0 to 2 are alike. No holder is the number modelHolders.
	for _, r := range []rules{
		{sound, 1, 0, true}, {sound, 1, 0, false}, {sound, 1, 3, true}, {sound, 1, 4, true}, {sound, 0, 0, true}, {sound, 1, modelHolders, true},
	} {
		t.Run(fmt.Sprintf("%+v", r), func(t *testing.T) {
			bad, states, finished := explore(r)
			if t.Logf("%d states, in %d of which the successor writes", states, finished); bad != nil || finished == 0 {
				t.Errorf("an acknowledged record is lost in %+v", bad)
			}
		})
	}
}

func TestModelFindsWeakRules(t *testing.T) {
	for name, r := range map[string]rules{
		"no fence":                   {noFence, 1, 0, true},
		"k rows are enough":          {smallQuorum, 1, 0, true},
		"any cut is taken":           {anyCut, 1, 0, true},
		"no check after the commit":  {noCheck, 1, 0, true},
		"an unconditional commit":    {noCondition, 1, 0, false},
		"only one list is fenced":    {oneList, 1, 0, true},
		"records count in any order": {anyOrder, 1, 0, true},
	} {
		if bad, states, _ := explore(r); bad == nil {
			t.Errorf("%s: nothing is lost in %d states", name, states)
		}
	}
}
