package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/lookup"
)

// This file holds how a run that has begun follows a new charter. Unlike Sync, it leaves the index, the releases and
// the device's keys alone, since the run still reads its sources with them.

const (
	// freezeWait is how long a writer waits for a change, which takes seconds unless it was interrupted. Waiting for
	// longer would keep the owner from completing it on this machine, and gains little: the next run finishes the draft.
	freezeWait = 2 * time.Minute

	firstFreezePause   = 250 * time.Millisecond
	longestFreezePause = 5 * time.Second
)

// MeetsChange reports whether too few members have agreed, and some say that the charter is frozen or replaced.
func MeetsChange(err error) bool {
	if !errors.Is(err, poll.ErrNoQuorum) && !errors.Is(err, ErrGivenUp) {
		return false
	}
	return errors.Is(err, ledger.ErrFrozen) || errors.Is(err, ledger.ErrCharter) || errors.Is(err, ledger.ErrNotMember)
}

// awaitCharter follows the members to their newest charter, and waits until a quorum votes under it. It reports
// whether that is another charter than before. It does not wait for a change that too few members could complete.
func (rep *Replica) awaitCharter(ctx context.Context) (changed bool, _ error) {
	limit := rep.Options.FreezeWait
	if limit == 0 {
		limit = max(freezeWait, 2*rep.turnLength())
	}
	deadline := time.Now().Add(limit)
	for pause := firstFreezePause; ; {
		// The heads come first: a member that has gone over since then is found by the next step or the next round.
		answers, err := rep.askHeadsOnce(ctx)
		if err != nil {
			return changed, err
		}
		known := rep.chain.Len()
		if err := rep.followMembers(ctx); err != nil {
			return changed, err
		}
		if rep.chain.Len() > known {
			changed = true
			continue
		}
		answering, quorum := poll.Succeeded(answers), rep.charter.Quorum()
		isReady := answering-frozenAmong(answers) >= quorum
		isOver := isReady || time.Now().After(deadline)
		switch {
		case changed && isOver:
			return true, rep.pullStarts(ctx, answers)
		case changed && answering < quorum: // the run that made the change may have ended before it told all members
			rep.tellAgain(ctx)
		case isOver || answering < quorum:
			return false, nil
		case pause == firstFreezePause:
			rep.Warn("the vault's rules are being changed; waiting to go on under the new ones")
		}
		if !bg.Sleep(ctx, pause) {
			return changed, context.Cause(ctx)
		}
		pause = min(2*pause, longestFreezePause)
	}
}

// turnLength is how long a members' change stays frozen if its driver has failed; 0 in a vault that does not follow.
func (rep *Replica) turnLength() time.Duration {
	if !rep.charter.Follows() {
		return 0
	}
	turn := rep.charter.Turn(rep.Options.Now())
	return turn.End.Sub(turn.Start)
}

func frozenAmong(answers []poll.Answer[ledger.Heads]) (n int) {
	for _, a := range answers {
		if a.Err == nil && a.Value.Frozen {
			n++
		}
	}
	return n
}

// memberFollower asks the members of each charter for its successor.
func (rep *Replica) memberFollower() ledgerrpc.Follower {
	f := lookup.Follower(rep.LedgerClient, nil, poll.AskLimit)
	f.Nodes = func(c ledger.Charter) (nodes []ident.PublicKey) {
		for _, m := range c.Members {
			nodes = append(nodes, m.Node)
		}
		return nodes
	}
	return f
}

// followMembers goes over to the newest charter that the members prove. It stops with ErrOutrun before one that makes an
// entry of the history void: the run may build on that, and the index would have to be replaced.
func (rep *Replica) followMembers(ctx context.Context) error {
	return rep.followWith(ctx, rep.memberFollower(), func(ctx context.Context, chain ledger.Chain) error {
		for lane := range rep.History.Lanes {
			if head, ok := rep.History.Head(lane); ok && chain.Stands(head.Entry, head.CID) != nil {
				return fmt.Errorf("%w: an entry of lane %s is void", ErrOutrun, lane.Short())
			}
		}
		return rep.grow(ctx, chain)
	})
}

// pullStarts fetches the owner's lane and this device's, as far as the charter in force takes them for granted.
func (rep *Replica) pullStarts(ctx context.Context, answers []poll.Answer[ledger.Heads]) error {
	all := claims(answers)
	for _, lane := range []ident.PublicKey{rep.charter.Owner, rep.Device()} {
		if err := rep.takeTurns(ctx, lane, all[lane], map[ident.PublicKey]error{}); err != nil {
			return err
		}
		if rep.History.Height(lane) < rep.chain.Start(rep.charter.CID(), lane).Height {
			return lookup.ErrOutdated
		}
	}
	rep.heard = answers
	return nil
}

// finalByCharter takes note of this device's entry after which the charter in force starts.
func (rep *Replica) finalByCharter(ctx context.Context, head history.Link, body []byte) (Final, error) {
	rep.History.CacheBody(head, body)
	if err := rep.ProveTime(ctx, &head); err != nil {
		return Final{}, err
	}
	if head.Entry.Kind == ledger.KindSnapshot && rep.Options.Stored != nil {
		rep.Options.Stored(rep.vault)
	}
	// A member signs under a charter only when it holds all its starts.
	return Final{head, poll.Succeeded(rep.heard), len(rep.charter.Members)}, rep.DropDraft(rep.Device())
}

// IsSuccessor reports whether the members prove a charter that follows the one in force. It changes nothing, and is
// safe for concurrent use.
func (rep *Replica) IsSuccessor(ctx context.Context, charter ident.CID) bool {
	chain := rep.Chain()
	if _, known := chain.At(charter); known {
		return false
	}
	newest, _ := rep.memberFollower().Follow(ctx, chain) // only Keep fails
	_, proved := newest.At(charter)
	return proved
}
