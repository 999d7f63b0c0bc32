package succession

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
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
	if !slices.ContainsFunc(s.chain.Current().Candidates, func(c ledger.Server) bool { return s.mayFollow(first, c) }) {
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

// mayFollow reports whether a candidate could be seated right after another.
func (s situation) mayFollow(first ident.PublicKey, second ledger.Server) bool {
	_, err := s.judgeCandidate(second)
	return err == nil && s.chain.CheckSecondSeat(first, second.Operator, s.now) == nil
}

// readiness reports whether any of some candidates is ready to vote.
type readiness func(ctx context.Context, chain ledger.Chain, candidates []ledger.Server) bool

// confirmLargerQuorum asks the other candidates and the members now, since the last sample may be an hour old.
func (m *Manager) confirmLargerQuorum(ctx context.Context, chain ledger.Chain, first ident.PublicKey, isAnyReady readiness) error {
	ch, s := chain.Current(), m.situation(chain)
	seconds := slices.DeleteFunc(slices.Clone(ch.Candidates), func(c ledger.Server) bool { return !s.mayFollow(first, c) })
	if !isAnyReady(ctx, chain, seconds) {
		return awaitSecond()
	}
	for _, a := range poll.Gather(ctx, ch.Members, poll.Wait{Enough: len(ch.Members), Limit: poll.AskLimit}, func(ctx context.Context, o ledger.Member) (ledger.Heads, error) {
		return m.headsOf(ctx, ch, o)
	}) {
		if a.Err != nil {
			return awaitMember(a.Member)
		}
	}
	return nil
}

// isAnyPrepared is an endorser's readiness. It asks all at once, so that dead candidates delay no endorsement.
func (m *Manager) isAnyPrepared(ctx context.Context, chain ledger.Chain, candidates []ledger.Server) bool {
	var asked []ledger.Member
	for _, c := range candidates {
		asked = append(asked, ledger.Member{Operator: c.Operator, Name: c.Name, Node: c.Node, Certified: c.Certified})
	}
	answers := poll.Gather(ctx, asked, poll.Wait{Enough: 1, Limit: members.AskLimit}, func(ctx context.Context, c ledger.Member) (struct{}, error) {
		return struct{}{}, m.askToPrepare(ctx, chain, c.Server())
	})
	return poll.Succeeded(answers) > 0
}

// prepareAny is a driver's readiness. It asks one at a time, so that only one candidate pulls the ledger.
func (d *drive) prepareAny(ctx context.Context, _ ledger.Chain, candidates []ledger.Server) bool {
	return slices.ContainsFunc(candidates, func(c ledger.Server) bool {
		_, answers := d.told(ctx, c.Node) // once for all vaults
		return answers && d.prepare(ctx, c) == nil
	})
}

func awaitMember(m ledger.Member) error {
	return &ledger.Obstacle{Kind: ledger.AwaitsMember, By: m.Operator, Err: fmt.Errorf("the quorum must not rise while %s is missing", m.Name)}
}

func awaitSecond() error {
	return &ledger.Obstacle{Kind: ledger.AwaitsSecond, Err: errors.New("one more vote would only raise the quorum, and no second candidate is ready")}
}
