package schedule

import (
	"math/rand/v2"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
)

// loseVotes leaves the smallest group that can rescue the vault. The liars claim a loss too.
func (w *world) loseVotes() {
	w.quorum, w.liars = ledger.RescueQuorum(w.members), 0
	w.honest = w.honest[:w.quorum]
	clear(w.votes) // ordinary votes do not count towards the smaller quorum
	clear(w.acks)
	w.certs = nil // only what the remaining members hold can be reported
	for _, m := range w.honest {
		w.certs = append(w.certs, w.minds[m].lanes[ownerLane].chain...)
	}
}

// catchUp hands every member all certificates that any of them holds, and returns the head.
func (w *world) catchUp() subject {
	for height := 0; ; height++ {
		var held []subject
		for _, m := range w.honest {
			if chain := w.minds[m].lanes[ownerLane].chain; height < len(chain) {
				held = append(held, chain[height])
			}
		}
		if len(held) == 0 {
			return w.minds[0].lanes[ownerLane].head()
		}
		for _, s := range held {
			w.insist(func(m int) { w.show(m, s, false) })
		}
	}
}

// insist repeats a message to all members often enough to outlast their crashes.
func (w *world) insist(send func(member int)) {
	for range 8 {
		for _, m := range w.honest {
			send(m)
		}
	}
}

// decide takes an entry through reports, votes and acks.
func (w *world) decide(s subject) {
	w.insist(func(m int) { w.question(m, s.place) })
	w.insist(func(m int) { w.ask(m, s) })
	if w.certified(s) {
		w.insist(func(m int) { w.show(m, s, true) })
	}
}

// rescue reports whether an entry becomes final above the head of the owner's lane.
func (w *world) rescue(reaffirm bool) bool {
	const attempt = 100 // above the forger's
	head := w.catchUp()
	if head.entry != 0 {
		w.insist(func(m int) { w.show(m, head, true) })
		if reaffirm {
			w.decide(subject{head.at(attempt), head.entry})
		}
	}
	e := entry{lane: ownerLane, height: head.height + 1, prev: head.entry}
	s := subject{place{0, ownerLane, e.height, attempt}, w.add(e)}
	w.decide(s)
	return w.decided(s.entry)
}

// In whatever state a forger leaves the owner's lane, a rescue goes on from it and loses no
// final entry. Without reaffirming the head, some states are stuck.
func TestVotesLostAtAnyStep(t *testing.T) {
	seed, stuck := seeded.Seed(t), false
	for i := range max(*schedules/10, 1000) {
		random := rand.New(rand.NewPCG(seed, uint64(i)))
		n := 4 + random.IntN(5)
		w := forgeLane(sound(n, ledger.Faults(n)), random)
		w.loseVotes()
		if i%2 == 0 {
			stuck = stuck || !w.rescue(false)
		} else if done := w.rescue(true); !done || len(w.broken) > 0 {
			t.Fatalf("schedule %d, %d members: rescued: %v; %v", i, n, done, w.broken)
		}
	}
	if !stuck {
		t.Error("no schedule needed its head reaffirmed")
	}
}
