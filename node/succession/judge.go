package succession

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/admission"
	"holdfast/node/members"
	"holdfast/p2p/rpc"
)

// This file holds which steps an operator wants. A driver proposes only what it would endorse.

// situation is what one member knows when it judges a step.
type situation struct {
	chain   ledger.Chain
	now     time.Time
	book    admission.Book
	watched watched
	lost    func(ledger.Member) bool // it has said that it has lost its vote key
}

func (m *Manager) situation(chain ledger.Chain) situation {
	w, _ := m.presences.get(chain.ID())
	lost := func(o ledger.Member) bool { return m.Lost.Has(members.Voter{Vault: chain.ID(), Vote: o.Vote}) }
	return situation{chain: chain, now: m.Now(), book: m.Book(), watched: w, lost: lost}
}

var _ member.Operator = (*Manager)(nil)

// Wants implements member.Operator.
func (m *Manager) Wants(ctx context.Context, chain ledger.Chain, w member.Wanted) (member.Wish, error) {
	wish, err := m.situation(chain).judge(w)
	if err != nil {
		return member.Wish{}, err
	}
	// The members ask each other while they endorse, so none may keep its turn at work meanwhile.
	var refusal error
	if err := rpc.Aside(ctx, func() { refusal = m.confirm(ctx, chain, w.Step) }); err != nil {
		return member.Wish{}, err
	}
	return wish, refusal
}

// confirm asks the other nodes what a step needs of them now.
func (m *Manager) confirm(ctx context.Context, chain ledger.Chain, step ledger.Step) error {
	// SPEC: A server gets a vote only if it says that it has pulled as many entries as the endorser has.
	if s, ok := gainer(chain.Current(), step); ok {
		if err := m.askToPrepare(ctx, chain, s); err != nil {
			return fmt.Errorf("%s is not ready to vote: %w", s.Name, err)
		}
	}
	if raisesQuorum(chain.Current(), step) {
		return m.confirmLargerQuorum(ctx, chain, step.In, m.isAnyPrepared)
	}
	return nil
}

// gainer returns the server that a step gives a vote.
func gainer(ch ledger.Charter, step ledger.Step) (ledger.Server, bool) {
	if step.Kind == ledger.StepMove {
		return step.Servers[0], true
	}
	return ch.Candidate(step.In)
}

// judge returns since when the operator wants a well-formed step, or why it does not. If it will want the step once
// something else has happened, the error is a ledger.Obstacle.
func (s situation) judge(w member.Wanted) (member.Wish, error) {
	due, refusal := s.judgeCause(w)
	if _, waits := ledger.ObstacleOf(refusal); refusal != nil && !waits {
		return member.Wish{}, refusal
	}
	if candidate, ok := s.chain.Current().Candidate(w.Step.In); ok {
		ready, err := s.judgeCandidate(candidate)
		if err != nil {
			return member.Wish{}, err
		}
		due = later(due, ready)
	}
	if refusal != nil {
		return member.Wish{}, refusal
	}
	if due.After(s.now) { // the clock has gone back
		due = s.now
	}
	return member.Wish{Due: due, Urgent: s.bearsNoLoss(), Vacant: s.takesVacantVote(w.Step)}, nil
}

// judgeCause judges all of a step but its candidate.
func (s situation) judgeCause(w member.Wanted) (due time.Time, err error) {
	ch, step := s.chain.Current(), w.Step
	switch step.Kind {
	case ledger.StepAdmit, ledger.StepMove:
		for _, server := range step.Servers {
			since, err := s.judgeServer(admission.Meant(ch, server))
			if err != nil {
				return time.Time{}, err
			}
			due = later(due, since)
		}
		return due, s.judgePace(step)
	case ledger.StepExpel:
		if since, ok := s.book.Expels(step.Out); ok {
			return since, nil
		}
		return time.Time{}, fmt.Errorf("its operator has not removed %s", step.Out.Short())
	case ledger.StepReplace, ledger.StepDrop:
		out, _ := ch.Member(step.Out)
		absent := s.watched.of(out.Server(), true)
		if absent.Due > 0 {
			return ledger.Time(absent.Due), nil
		}
		if w.Leaves {
			return ledger.Time(ch.Created), nil
		}
		err := fmt.Errorf("%s has not been absent for %s", out.Name, ch.AbsentAfter())
		if s.isGone(out) {
			err = &ledger.Obstacle{Kind: ledger.AwaitsAbsence, Until: s.now.Add(ch.AbsentAfter() - absent.Silent), Err: err}
		}
		return time.Time{}, err
	case ledger.StepSeat:
		if raisesQuorum(ch, step) {
			return ledger.Time(ch.Created), s.judgeLargerQuorum(step.In)
		}
		return ledger.Time(ch.Created), nil
	case ledger.StepRenew:
	}
	return time.Time{}, errors.New("no operator decides on that step")
}

// judgePace keeps admissions from using up the charters. Every other step needs an absence, a removal, a
// request to leave or a lost server, or fills the vote that one of those has freed.
//
// SPEC: After 24 charters of the members in 365 days, and from number 640 on, only while a member is missing or a holder is to be expelled.
func (s situation) judgePace(step ledger.Step) error {
	_, isMissing := s.missingMember()
	isExpelling := slices.ContainsFunc(s.book.Expelled, func(e admission.Expelled) bool { return s.chain.Current().Admits(e.Operator) })
	if step.Kind != ledger.StepAdmit || isMissing || isExpelling {
		return nil
	}
	isNew := func(server ledger.Server) bool {
		candidate, _ := s.chain.Current().Candidate(server.Operator)
		return candidate != admission.StandIn(server)
	}
	if !slices.ContainsFunc(step.Servers, isNew) { // a change of zone that has begun is finished
		return nil
	}
	return s.chain.CheckSpareStep(s.now)
}

// judgeServer judges a server that is to become a candidate, or to get its operator's vote.
//
// SPEC: A member endorses a server only if its own operator has admitted exactly those three keys.
func (s situation) judgeServer(server ledger.Server) (time.Time, error) {
	ch := s.chain.Current()
	seat, _ := ch.Member(server.Operator)
	keepsSeat := seat.Server() == server && s.chain.InBase(seat)
	since, admitted := s.book.Admits(server)
	switch {
	case keepsSeat && s.lost(seat) && !s.book.Rejects(server): // it only needs another vote key
		// It has signed nothing since it says so. An earlier time would let it void the requests that are open.
		return s.now.Add(-s.watched.of(server, true).Silent), nil
	case keepsSeat:
		return time.Time{}, fmt.Errorf("%s has its vote", server.Name)
	case !admitted:
		return time.Time{}, fmt.Errorf("its operator has not admitted %s with the fingerprint %s", server.Name, server.Fingerprint())
	// The zone limits the votes, so a driver must not choose it.
	case !slices.Contains(s.book.Servers(), server):
		return time.Time{}, fmt.Errorf("its operator has admitted %s with another name or zone", server.Name)
	case admission.Admitted{Server: server, Since: ledger.Millis(since)}.IsOutdated(s.chain):
		return time.Time{}, fmt.Errorf("that server or zone of %s has been replaced by another", server.Name)
	}
	return since, nil
}

// judgeCandidate returns since when a candidate may get a vote; zero if it always could.
//
// SPEC: A candidate that has had a vote must have answered for a quarter of `absent` since.
func (s situation) judgeCandidate(c ledger.Server) (time.Time, error) {
	if s.book.Rejects(c) {
		return time.Time{}, fmt.Errorf("its operator has withdrawn the admission of %s, or removed it", c.Name)
	}
	if admission.IsStandIn(c) {
		return time.Time{}, &ledger.Obstacle{Kind: ledger.AwaitsCandidate, By: c.Operator, Err: fmt.Errorf("%s is changing its zone", c.Name)}
	}
	if !admission.HasVoted(s.chain, c.Operator) {
		return time.Time{}, nil
	}
	if p := s.watched.of(c, false); p.Due > 0 {
		return ledger.Time(p.Due), nil
	}
	err := fmt.Errorf("%s has not served for %s since it lost its vote", c.Name, s.chain.Current().AbsentAfter()/servePart)
	return time.Time{}, &ledger.Obstacle{Kind: ledger.AwaitsCandidate, By: c.Operator, Err: err}
}

// isGone reports whether a member signs nothing. One that has only just missed a sample may be restarting.
func (s situation) isGone(m ledger.Member) bool {
	return s.lost(m) || s.watched.of(m.Server(), true).Silent >= s.chain.Current().AbsentAfter()/lapsePart
}

// takesVacantVote reports whether the member that loses its vote in a step signs nothing.
func (s situation) takesVacantVote(step ledger.Step) bool {
	out := step.Out
	if step.Kind == ledger.StepMove {
		out = step.Servers[0].Operator
	}
	m, votes := s.chain.Current().Member(out)
	return votes && s.isGone(m)
}

// bearsNoLoss reports whether the loss of one more member would leave no quorum. A member that has got its vote back
// within a year counts as present: it could otherwise void the owner's requests again, by pretending to be gone.
func (s situation) bearsNoLoss() bool {
	ch := s.chain.Current()
	left := len(ch.Members)
	for _, m := range ch.Members {
		if s.isGone(m) && len(s.chain.Returns(m.Operator, s.now)) == 0 {
			left--
		}
	}
	return left <= ch.Quorum()
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
