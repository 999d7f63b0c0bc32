package network

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
)

// machine is a node in the search. A liar signs on any list that it has ever had, and shows any.
type machine struct {
	shop
	list       *List
	past       []*List
	liar, away bool
}

// world has two liars, who stay a minority with their one puppet. Honest operators vote against
// the first liar only.
type world struct {
	t        *testing.T
	random   *rand.Rand
	machines []*machine
	culprit  *machine
	puppet   bool
	voters   map[ident.PublicKey]bool // that have ever voted against the culprit of their own will
}

func newWorld(t *testing.T, random *rand.Rand, l *List, shops []shop) *world {
	w := &world{t: t, random: random, voters: map[ident.PublicKey]bool{}}
	for _, s := range shops {
		w.machines = append(w.machines, &machine{shop: s, list: l, past: []*List{l}})
	}
	first := random.IntN(2) // the founder, or not
	w.culprit = w.machines[first]
	w.culprit.liar, w.machines[first+1].liar = true, true
	return w
}

func (w *world) shown(m *machine) *List {
	if m.liar {
		return m.past[w.random.IntN(len(m.past))]
	}
	return m.list
}

// set gives a machine its next list, and checks what holds for every change.
func (w *world) set(m *machine, next *List) {
	if m.liar {
		m.past = append(m.past, next)
	}
	for _, before := range m.list.Participants() {
		p, listed := next.Participant(before.Key)
		if !m.liar && (!listed || before.State == Removed && !before.Void && p.State != Removed) {
			w.t.Fatalf("%s was %s, and is %q", before.Name, before.State, p.State)
		}
	}
	m.list = next
	for _, other := range w.machines {
		if p, _ := next.Participant(other.Operator); !m.liar && p.State == Removed && other != w.culprit && p.Name != "puppet" {
			w.t.Fatalf("a minority has removed %s", p.Name)
		}
	}
	if _, final := next.removed[w.culprit.Operator]; final && !m.liar && len(w.voters) < 4 {
		w.t.Fatalf("%d votes have removed one of at least 7 operators", len(w.voters))
	}
}

func (w *world) merge(m *machine, from *List) {
	next, err := m.list.With(from.Records()...)
	if err != nil {
		w.t.Fatal(err)
	}
	if next != m.list {
		w.set(m, next)
	}
}

func (w *world) round(m *machine) {
	round := Round{m.Node.Public(): true}
	for _, other := range w.machines {
		if other == m || !slices.Contains(m.list.Nodes(), other.Node.Public()) {
			continue
		}
		if round[other.Node.Public()] = !other.away; !other.away {
			w.merge(m, w.shown(other))
			w.merge(other, m.list)
		}
	}
	if !m.liar {
		w.set(m, must(m.list.Settle(round).Confirm(m.Speaker)))
	}
}

func (w *world) invite(m *machine, name string) {
	l := w.shown(m)
	if l.CheckInviter(m.Speaker) != nil {
		return
	}
	s := newShop(name)
	l = m.admit(l, s)
	w.merge(m, l)
	w.machines = append(w.machines, &machine{shop: s, list: l, past: []*List{l}, liar: m.liar})
}

func (w *world) vote(m *machine, target *machine, remove bool) {
	if l, err := w.shown(m).Vote(m.Speaker, target.Operator, remove); err == nil {
		if remove && target == w.culprit {
			w.voters[m.Operator] = true
		}
		w.merge(m, l)
	}
}

func (w *world) step() {
	pick := func() *machine { return w.machines[w.random.IntN(len(w.machines))] }
	switch m, n := pick(), w.random.IntN(20); {
	case n < 2:
		m.away = !m.away
	case m.away:
	case n < 9 && m.liar:
		w.vote(m, pick(), n < 8)
	case n < 9:
		w.vote(m, w.culprit, n < 8)
	case n == 9 && !m.liar && len(w.machines) < 10:
		w.invite(m, fmt.Sprint("new", len(w.machines)))
	case n == 10 && !w.puppet && len(w.voters) > 3:
		w.puppet = true
		w.invite(w.culprit, "puppet")
	case n == 11:
		last := w.machines[7]
		w.set(last, must(last.list.Depart(last.Speaker, w.random.IntN(2) == 0)))
	default:
		w.round(m)
	}
}

// end lets the liars vanish and the others return. Those that see the culprit removed somewhere
// vote for that.
func (w *world) end() (honest []*machine, removed bool) {
	for _, m := range w.machines {
		if m.away = m.liar; !m.liar {
			honest, removed = append(honest, m), removed || len(m.list.removed) > 0
		}
	}
	for _, m := range honest {
		if removed {
			w.vote(m, w.culprit, true)
		}
	}
	for range 4 {
		for _, m := range honest {
			w.round(m)
		}
	}
	return honest, removed
}

func TestSearch(t *testing.T) {
	effort.Slow(t)
	l, shops := street("a", "b", "c", "d", "e", "f", "g", "h")
	seed, removals := seeded.Seed(t), 0
	for run := range uint64(20) {
		w := newWorld(t, rand.New(rand.NewPCG(seed, run)), l, shops)
		for range 90 {
			w.step()
		}
		honest, removed := w.end()
		if removed {
			removals++
		}
		for _, m := range honest {
			if got, want := fmt.Sprint(m.list.Digest(), m.list.Participants()), fmt.Sprint(honest[0].list.Digest(), honest[0].list.Participants()); got != want {
				t.Fatalf("run %d ends with two views:\n%s\n%s", run, got, want)
			}
		}
	}
	if t.Logf("%d runs had a removal", removals); removals == 0 {
		t.Error("no run had a removal")
	}
}

func TestNodeThatWasAwayFindsTheMajority(t *testing.T) {
	away, s := street("a", "b", "c", "d", "e")
	x := s[4].Operator
	l := voted(away, x, s[:3]...).Settle(heard(away, s...))
	for _, joiner := range []shop{newShop("f"), newShop("g"), newShop("h")} {
		l = must(s[0].admit(l, joiner).Confirm(joiner.Speaker))
		s = append(s, joiner)
	}
	away = must(away.With(l.Records()...))
	wantState(t, away.Settle(heard(away, s...)), x, Removed)
}
