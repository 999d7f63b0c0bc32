package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
)

// This file holds the rule of when a vault counts as one without a quorum. Whatever says that backups have stopped,
// or advises a move, goes by the answers to a Sync, and so by this rule.

// silenceStands is for how long a second round need not be repeated for the same members.
const silenceStands = time.Minute

// secondRound is what the last one has found.
type secondRound struct {
	nodes []ident.PublicKey
	at    time.Time
}

func (s secondRound) covers(nodes []ident.PublicKey) bool {
	isNew := func(node ident.PublicKey) bool { return !slices.Contains(s.nodes, node) }
	return time.Since(s.at) < silenceStands && !slices.ContainsFunc(nodes, isNew)
}

// onlyReads reports whether the session needs no quorum, and says nothing of one.
func (rep *Replica) onlyReads() bool { return rep.Options.Reads && !rep.judges }

// askHeadsTwice asks the members, and again if the silent ones are needed for a quorum.
//
// SPEC: No command says that backups have stopped, or advises a move, on one round of answers.
func (rep *Replica) askHeadsTwice(ctx context.Context) ([]poll.Answer[ledger.Heads], error) {
	answers, err := rep.askHeadsOnce(ctx)
	silent := rep.neededSilent(answers)
	if err != nil || len(silent) == 0 || rep.onlyReads() {
		return answers, err
	}
	if rep.Host.Insist(ctx, silent) {
		answers, err = rep.askHeadsOnce(ctx)
	}
	if ctx.Err() == nil {
		rep.secondRound = secondRound{silentIn(answers), time.Now()}
	}
	return answers, err
}

// neededSilent returns the members that a second round is for. There are none if a quorum has answered, or if that
// round has just been tried.
func (rep *Replica) neededSilent(answers []poll.Answer[ledger.Heads]) []ident.PublicKey {
	silent := silentIn(answers)
	if poll.Succeeded(answers) >= rep.charter.Quorum() || rep.Host == nil || rep.secondRound.covers(silent) {
		return nil
	}
	return silent
}

// silentIn leaves out the members that have answered with a refusal, or under another charter.
func silentIn(answers []poll.Answer[ledger.Heads]) (nodes []ident.PublicKey) {
	for _, a := range answers {
		_, refused := errors.AsType[*rpc.Refusal](a.Err)
		hasSpoken := refused || moved(a.Err) || votesLost(a.Err) != ""
		if a.Err != nil && !hasSpoken {
			nodes = append(nodes, a.Member.Node)
		}
	}
	return nodes
}

// SyncToJudge is Sync for a session that only reads, and yet says whether the vault has a quorum.
func (rep *Replica) SyncToJudge(ctx context.Context) (poll.Standing, error) {
	rep.judges = true
	defer func() { rep.judges = false }()
	return rep.Sync(ctx)
}

// ConfirmedVoters is Voters for a session that may only have read so far. Its Sync has not waited for a quorum, so it
// syncs again if silent members are needed for one.
func (rep *Replica) ConfirmedVoters(ctx context.Context) Voters {
	if rep.onlyReads() && len(rep.neededSilent(rep.heard)) > 0 {
		_, _ = rep.SyncToJudge(ctx) // after a failure, the earlier answers stand
	}
	return rep.Voters()
}
