package succession

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/admission"
)

// planned is a step that is due.
type planned struct {
	member.Wanted
	wish     member.Wish
	obstacle *ledger.Obstacle // nil if this operator wants the step now, and the rules allow it
}

// unseats reports whether a member loses its vote, and stays a holder.
func (p planned) unseats() bool {
	return p.Step.Kind == ledger.StepReplace || p.Step.Kind == ledger.StepDrop
}

// plan returns the steps that are due, the first choice first. Each admission is a step of its own here. Leaving are the
// operators that ask to give up their votes. Spaces is asked only if a vote can be given.
//
// SPEC: A driver tries the steps in the order of this table, and candidates with more free space first.
func (s situation) plan(leaving map[ident.PublicKey]bool, spaces func() map[ident.PublicKey]int64) (due []planned) {
	for _, step := range s.conceivable() {
		w := member.Wanted{Step: step, Leaves: leaving[step.Out]}
		if p, isDue := s.assess(w); isDue {
			due = append(due, p)
		}
	}
	if len(due) < 2 {
		return due
	}
	free := spaces()
	spaceOf := func(p planned) int64 {
		if c, ok := s.chain.Current().Candidate(p.Step.In); ok {
			return free[c.Node]
		}
		return -1 // a step without a candidate comes last among its kind
	}
	order := []ledger.StepKind{ledger.StepAdmit, ledger.StepMove, ledger.StepExpel, ledger.StepReplace, ledger.StepDrop, ledger.StepSeat}
	slices.SortStableFunc(due, func(a, b planned) int {
		return cmp.Or(cmp.Compare(slices.Index(order, a.Step.Kind), slices.Index(order, b.Step.Kind)), cmp.Compare(spaceOf(b), spaceOf(a)))
	})
	return due
}

// assess judges a step by the operator's wishes and by the chain, whose refusal outranks the other.
func (s situation) assess(w member.Wanted) (p planned, isDue bool) {
	wish, unwanted := s.judge(w)
	obstacle, waits := ledger.ObstacleOf(unwanted)
	if unwanted != nil && !waits {
		return planned{}, false
	}
	if refusal := s.chain.CheckStep(w.Step, s.now); refusal != nil {
		obstacle, waits = ledger.ObstacleOf(refusal)
		return planned{Wanted: w, obstacle: obstacle}, waits
	}
	return planned{Wanted: w, wish: wish, obstacle: obstacle}, true
}

// conceivable returns every step that names the book's servers, and the charter's members and candidates.
func (s situation) conceivable() (steps []ledger.Step) {
	ch := s.chain.Current()
	for _, a := range s.book.Admitted {
		if candidate, _ := ch.Candidate(a.Operator); candidate != a.Server {
			steps = append(steps, stepFor(ch, a.Server))
		}
	}
	for _, e := range s.book.Expelled {
		steps = append(steps, ledger.Step{Kind: ledger.StepExpel, Out: e.Operator})
	}
	for _, m := range ch.Members {
		steps = append(steps, ledger.Step{Kind: ledger.StepMove, Servers: []ledger.Server{m.Server()}}, ledger.Step{Kind: ledger.StepDrop, Out: m.Operator})
	}
	for _, c := range ch.Candidates {
		steps = append(steps, ledger.Step{Kind: ledger.StepSeat, In: c.Operator})
		for _, m := range ch.Members {
			steps = append(steps, ledger.Step{Kind: ledger.StepExpel, Out: m.Operator, In: c.Operator})
			steps = append(steps, ledger.Step{Kind: ledger.StepReplace, Out: m.Operator, In: c.Operator})
		}
	}
	return steps
}

// stepFor returns the next step that brings an admitted server into a charter.
func stepFor(ch ledger.Charter, admitted ledger.Server) ledger.Step {
	step := ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{admitted}}
	candidate, _ := ch.Candidate(admitted.Operator)
	seat, votes := ch.Member(admitted.Operator)
	switch {
	case admission.ChangesZone(candidate, admitted):
		step.Servers[0] = admission.StandIn(admitted)
	case admission.ChangesZone(seat.Server(), admitted), votes && !seat.Server().Same(admitted):
		step.Kind = ledger.StepMove
	}
	return step
}
