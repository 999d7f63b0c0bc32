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
	// SPEC: A server gets a vote only if it says that it has pulled as many entries as the endorser has.
	if s, ok := gainer(chain.Current(), w.Step); ok {
		if err := m.askToPrepare(ctx, chain, s); err != nil {
			return member.Wish{}, fmt.Errorf("%s is not ready to vote: %w", s.Name, err)
		}
	}
	return wish, nil
}

// gainer returns the server that a step gives a vote.
func gainer(ch ledger.Charter, step ledger.Step) (ledger.Server, bool) {
	if step.Kind == ledger.StepMove {
		return step.Servers[0], true
	}
	return ch.Candidate(step.In)
}

// judge returns since when the operator wants a well-formed step, or why it does not.
func (s situation) judge(w member.Wanted) (member.Wish, error) {
	due, err := s.judgeCause(w)
	if err != nil {
		return member.Wish{}, err
	}
	if candidate, ok := s.chain.Current().Candidate(w.Step.In); ok {
		ready, err := s.judgeCandidate(candidate)
		if err != nil {
			return member.Wish{}, err
		}
		due = later(due, ready)
	}
	if due.After(s.now) { // the clock has gone back
		due = s.now
	}
	return member.Wish{Due: due, Urgent: s.bearsNoLoss()}, nil
}

// judgeCause judges all of a step but its candidate.
func (s situation) judgeCause(w member.Wanted) (due time.Time, err error) {
	ch, step := s.chain.Current(), w.Step
	switch step.Kind {
	case ledger.StepAdmit, ledger.StepMove:
		for _, server := range step.Servers {
			since, err := s.judgeServer(server)
			if err != nil {
				return time.Time{}, err
			}
			due = later(due, since)
		}
		return due, nil
	case ledger.StepExpel:
		if since, ok := s.book.Expels(step.Out); ok {
			return since, nil
		}
		return time.Time{}, fmt.Errorf("its operator has not removed %s", step.Out.Short())
	case ledger.StepReplace, ledger.StepDrop:
		out, _ := ch.Member(step.Out)
		if absent := s.watched.of(out.Server(), true); absent.Due > 0 {
			return ledger.Time(absent.Due), nil
		}
		if w.Leaves {
			return ledger.Time(ch.Created), nil
		}
		return time.Time{}, fmt.Errorf("%s has not been absent for %s", out.Name, ch.AbsentAfter())
	case ledger.StepSeat:
		return ledger.Time(ch.Created), s.judgeFurtherSeat()
	case ledger.StepRenew:
	}
	return time.Time{}, errors.New("no operator decides on that step")
}

// judgeFurtherSeat keeps the candidates for a member that is to be expelled. That member would otherwise use its own
// turn to seat one beside itself, and its expulsion would then need more votes.
//
// SPEC: If the operator has typed a member's removal, the charter in force must be older than a quarter of `absent`.
func (s situation) judgeFurtherSeat() error {
	ch := s.chain.Current()
	if s.now.Sub(ledger.Time(ch.Created)) > ch.AbsentAfter()/expelPart {
		return nil
	}
	for _, m := range ch.Members {
		if _, expels := s.book.Expels(m.Operator); expels {
			return fmt.Errorf("its operator wants a candidate to take the place of %s", m.Name)
		}
	}
	return nil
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
		return ledger.Time(ch.Created), nil
	case keepsSeat:
		return time.Time{}, fmt.Errorf("%s has its vote", server.Name)
	case !admitted:
		return time.Time{}, fmt.Errorf("its operator has not admitted %s with the fingerprint %s", server.Name, server.Fingerprint())
	// The zone limits the votes, so a driver must not choose it.
	case !slices.Contains(s.book.Servers(), server):
		return time.Time{}, fmt.Errorf("its operator has admitted %s with another name or zone", server.Name)
	// An admission does not expire, and a thief may have the server that was replaced.
	case wasReplaced(s.chain, server):
		return time.Time{}, fmt.Errorf("that server of %s has been replaced by another", server.Name)
	}
	return since, nil
}

// wasReplaced reports whether a charter has named a server, and a later one another of its operator.
func wasReplaced(chain ledger.Chain, server ledger.Server) bool {
	named := false
	for _, ch := range chain.Since(chain.ID()) {
		for _, s := range ch.Servers() {
			if s.Operator != server.Operator {
				continue
			}
			if named && !s.Same(server) {
				return true
			}
			named = s.Same(server)
		}
	}
	return false
}

// judgeCandidate returns since when a candidate may get a vote; zero if it always could.
//
// SPEC: A candidate that has had a vote must have answered for a quarter of `absent` since.
func (s situation) judgeCandidate(c ledger.Server) (time.Time, error) {
	if s.book.Rejects(c) {
		return time.Time{}, fmt.Errorf("its operator has withdrawn the admission of %s, or removed it", c.Name)
	}
	if !admission.HasVoted(s.chain, c.Operator) {
		return time.Time{}, nil
	}
	if p := s.watched.of(c, false); p.Due > 0 {
		return ledger.Time(p.Due), nil
	}
	return time.Time{}, fmt.Errorf("%s has not served for %s since it lost its vote", c.Name, s.chain.Current().AbsentAfter()/servePart)
}

// bearsNoLoss reports whether the loss of one more member would leave no quorum. A member that has only just missed
// a sample does not count: a restart must not void the owner's requests.
func (s situation) bearsNoLoss() bool {
	ch := s.chain.Current()
	left := len(ch.Members)
	for _, m := range ch.Members {
		if s.lost(m) || s.watched.of(m.Server(), true).Silent >= ch.AbsentAfter()/lapsePart {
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
