package succession

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// This file holds when a seat may raise the quorum. Five members bear one loss, as four do, but need a fourth vote for
// everything. So such a seat is only a step on the way to the next one, which bears a further loss.
//
// SPEC: A seat that raises the quorum needs every member to sign its heads, and a second candidate that is ready to follow at once.

// raisesQuorum reports whether more members must agree after a step.
func raisesQuorum(ch ledger.Charter, step ledger.Step) bool {
	return step.Kind == ledger.StepSeat && ledger.Quorum(len(ch.Members)+1) > ch.Quorum()
}

// judgeLargerQuorum judges such a seat by what this member has seen so far.
func (s situation) judgeLargerQuorum(first ident.PublicKey) error {
	if m, ok := s.missingMember(); ok {
		return awaitMember(m)
	}
	if !s.hasSecond(first, func(ledger.Server) bool { return true }) {
		return awaitSecond()
	}
	return nil
}

// missingMember returns a member that the vault cannot count on. One that is to be expelled would otherwise use its
// own turn to seat a candidate beside itself, and its expulsion would then need more votes.
func (s situation) missingMember() (ledger.Member, bool) {
	for _, m := range s.chain.Current().Members {
		_, expels := s.book.Expels(m.Operator)
		if expels || s.lost(m) || s.watched.of(m.Server(), true).Missing {
			return m, true
		}
	}
	return ledger.Member{}, false
}

// hasSecond reports whether a candidate could be seated right after one, and is ready for that.
func (s situation) hasSecond(first ident.PublicKey, isReady func(ledger.Server) bool) bool {
	return slices.ContainsFunc(s.chain.Current().Candidates, func(c ledger.Server) bool {
		if _, err := s.judgeCandidate(c); err != nil {
			return false
		}
		return s.chain.CheckSecondSeat(first, c.Operator, s.now) == nil && isReady(c)
	})
}

// confirmLargerQuorum asks the members and the other candidates now, since the last sample may be an hour old.
// Prepare returns nil for a candidate that is ready to vote.
func (m *Manager) confirmLargerQuorum(ctx context.Context, chain ledger.Chain, first ident.PublicKey, prepare func(context.Context, ledger.Server) error) error {
	ch := chain.Current()
	for _, a := range poll.Gather(ctx, ch.Members, poll.Wait{Enough: len(ch.Members), Limit: poll.AskLimit}, func(ctx context.Context, o ledger.Member) (ledger.Heads, error) {
		return m.headsOf(ctx, ch, o)
	}) {
		if a.Err != nil {
			return awaitMember(a.Member)
		}
	}
	if !m.situation(chain).hasSecond(first, func(c ledger.Server) bool { return prepare(ctx, c) == nil }) {
		return awaitSecond()
	}
	return nil
}

func awaitMember(m ledger.Member) error {
	return &ledger.Obstacle{Kind: ledger.AwaitsMember, By: m.Operator, Err: fmt.Errorf("the quorum must not rise while %s is missing", m.Name)}
}

func awaitSecond() error {
	return &ledger.Obstacle{Kind: ledger.AwaitsSecond, Err: errors.New("one more vote would only raise the quorum, and no second candidate is ready")}
}
