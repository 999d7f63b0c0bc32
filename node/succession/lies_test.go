//go:build slow

package succession

import (
	"slices"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
)

// This file holds what one dishonest operator does in the search.

func (s *search) lies() []event {
	return []event{
		{"an operator with puppets", s.puppets},
		{"a liar that moves every step", s.movesEverything},
		{"a liar that withholds answers until it is expelled", s.withholdsAnswers},
		{"a liar that hoards mandates", s.hoardsMandates},
		{"a liar that withholds empty releases", s.withholdsEmptyReleases},
		{"a liar that withholds a deletion", s.withholdsDeletion},
		{"a thief that spoils an undo", s.spoilsUndo},
	}
}

func (s *search) puppets() {
	liar := s.anyVoter()
	puppets := []*shop{s.join(), s.join()}
	for _, n := range puppets {
		s.admit(n, append(puppets, liar))
	}
	victim := s.anyVoter()
	liar.expel(victim)
	s.stays("one operator wants it", 2*rotation)
	liar.admit(victim.server())
	for _, n := range puppets {
		n.stop()
	}
}

// movesEverything has a liar ask for each step that it can name, just after a member has gone. It enacts what it gets.
func (s *search) movesEverything() {
	s.newcomer()
	s.rest()
	gone := s.anyVoter()
	d := s.turnOf(s.anyVoterBut(gone))
	gone.stop()
	steps := d.situation(d.chain).conceivable()
	s.random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, step := range steps {
		if in, ok := gainer(d.charter, step); ok {
			_ = d.prepare(s.t.Context(), in) // the endorsers ask again
		}
		if successor, err := d.endorsed(s.t.Context(), step, ledger.Motion{}); err == nil {
			s.t.Errorf("the liar gets a mandate to %s; %s", step.Kind, s.describe())
			_ = d.enact(s.t.Context(), successor)
			break
		}
	}
}

var allVerbs = []ledgerrpc.Verb{
	ledgerrpc.Heads, ledgerrpc.Links, ledgerrpc.Body, ledgerrpc.Key, ledgerrpc.Endorse, ledgerrpc.Mandate, ledgerrpc.Report,
	ledgerrpc.Propose, ledgerrpc.Certify, ledgerrpc.Adopt, ledgerrpc.Released, ledgerrpc.Standing, ledgerrpc.Undo, ledgerrpc.Successions,
}

// withholdsAnswers has a liar refuse other verbs every few minutes, and often claim that it has lost its key.
func (s *search) withholdsAnswers() {
	liar := s.anyVoter()
	s.remove(liar)
	s.mischief = func() {
		if !liar.isUp() {
			return
		}
		verbs := slices.DeleteFunc(slices.Clone(allVerbs), func(ledgerrpc.Verb) bool { return s.random.IntN(2) == 0 })
		liar.refuse([]error{ledgerrpc.ErrInternal, ledgerrpc.ErrForgotten}[s.random.IntN(2)], verbs...)
	}
	s.awaitHealth()
	s.mischief = nil
}

func (s *search) hoardsMandates() {
	liar := s.anyVoter()
	renewals := 0
	for renewals < 2 && s.hoardAndRenew(liar) == nil {
		renewals++
	}
	if renewals > 1 {
		s.fail(chartersLast, "it forces a renewal each day")
	}
}

// outliveQuorum takes honest voters out, until one more would leave less than a quorum of today's.
// It returns those that are left of them.
func (s *search) outliveQuorum(liar *shop) (left []*shop) {
	left = s.honestVoters(liar)
	s.random.Shuffle(len(left), func(i, j int) { left[i], left[j] = left[j], left[i] })
	for len(left)+1 > s.charter().Quorum() {
		s.departure(left[0])
		left = left[1:]
		s.newcomer() // so that the quorum stays as it is
		s.rest()
	}
	return left
}

// withholdsEmptyReleases has a liar certify an empty release beside each of the owner's. When a step needs the trash
// to be empty, it shows one in each trash time.
func (s *search) withholdsEmptyReleases() {
	liar := s.anyVoter()
	var kept []deletion
	for range 2 * s.stepLimit() / trashTime {
		a := s.request(s.backUp(1))
		s.show(s.delete(a))
		kept = append(kept, s.delete(asked{request: a.request}))
	}
	left := s.outliveQuorum(liar)
	var shown time.Time
	s.mischief = func() {
		if len(kept) > 0 && s.now().Sub(shown) > trashTime-2*turn/3 {
			s.show(kept[0])
			kept = kept[1:]
			shown = s.now()
		}
	}
	s.mischief()
	s.departure([]*shop{liar, left[0]}[s.random.IntN(2)])
	s.mischief = nil
}

// withholdsDeletion has a liar show the only certificate of a request when most of its signers have gone.
func (s *search) withholdsDeletion() {
	liar := s.anyVoter()
	d := s.delete(s.request(s.backUp(1)))
	for _, n := range s.outliveQuorum(liar)[1:] {
		s.departure(n)
	}
	s.show(d)
	s.pass(trashTime / 2)
	s.undo(d, liar)
	s.undone = append(s.undone, d)
	s.pass(2 * trashTime)
	if s.mayErase(d, liar) {
		s.fail(undoOutlives, "its certificate was withheld")
	}
}

// spoilsUndo has a stolen device add to a request, for each member, a snapshot that is incomplete at that member.
// So all members hold the release back, and none signs its undo. Then the honest ones go, while a liar tells no newcomer.
func (s *search) spoilsUndo() {
	voters := s.voters()
	bait := s.backUp(len(voters))
	first := s.device.Count - int64(len(voters))
	passed := s.request(bait)
	targets := []ledgertest.Step{s.backUp(1)}
	for i, n := range voters {
		must(s.consent(n, s.asOwner().Release(passed.request.CID(), passed.segments[i])))
		targets = append(targets, s.backUp(1, first+int64(i)))
	}
	d := s.delete(s.request(targets...))
	s.show(d)
	s.undo(d, nil)
	s.undone = append(s.undone, d)
	s.hasOpenRequest = true // the bait's
	liar := s.anyVoter()
	liar.refuse(ledgerrpc.ErrInternal, ledgerrpc.Standing)
	for _, n := range s.honestVoters(liar) {
		s.departure(n)
	}
	s.hasOpenRequest = false
	s.pass(2 * trashTime)
	if s.mayErase(d, liar) {
		s.fail(undoOutlives, "it has no certificate")
	}
	liar.refuse(nil)
}
