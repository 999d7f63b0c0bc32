package charters

import (
	"context"
	"errors"

	"holdfast/p2p/poll"
	"holdfast/seal"
)

// BeginOwner makes the session one that may write to the owner's lane: the words are
// the vault's, nobody else on this machine writes, the view is new, and what an
// interrupted run has begun is finished.
func (chg *Changer) BeginOwner(ctx context.Context, e seal.Entropy) error {
	return chg.beginOwner(ctx, e, func() error { return chg.WarnLost(ctx) })
}

// beginChange is BeginOwner without the advice to renew lost votes, since every change renews them.
func (chg *Changer) beginChange(ctx context.Context, e seal.Entropy) error {
	return chg.beginOwner(ctx, e, func() error { return chg.Voters().Check() })
}

func (chg *Changer) beginOwner(ctx context.Context, e seal.Entropy, checkVotes func() error) error {
	if err := chg.CheckWords(e); err != nil {
		return err
	}
	if err := chg.ClaimLane(ctx); err != nil {
		return err
	}
	if _, err := chg.Sync(ctx); err != nil {
		return err
	}
	if err := chg.FinishSuccessor(ctx, e.OwnerKey()); err != nil {
		return err
	}
	if err := checkVotes(); err != nil {
		return err
	}
	CheckRecipient(chg.Replica, e)
	// A snapshot may wait for what only the owner can do, like ending a freeze, revoking a device
	// or replacing a member: that must not wait for the snapshot.
	if err := chg.Resume(ctx); err != nil && !errors.Is(err, poll.ErrNoQuorum) {
		return err
	}
	return chg.ResumeLane(ctx, e.OwnerKey())
}

// CheckView fails if so few members answered the last Sync that a final entry may be hidden, or if a newer
// charter is missing. A command that writes nothing needs it: no quorum refuses what it concludes from an old view.
func (chg *Changer) CheckView() error { return chg.CheckProven(chg.StandingOf(chg.Heard())) }
