package charters

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// This file holds the rule that a new member has the vote key that its charter names. It neither freezes
// nor votes for that charter, so nobody else would notice. Until its ledger has reached the charter in force,
// its key counts toward the owner's subnet, and anyone else there can have it evicted.
//
// SPEC: A new member is then asked for its key again, which takes that out of the limit, and once more
// before step 3.

// newMembers returns the members of a successor whose nodes are not members now.
func (chg *Changer) newMembers(next ledger.Charter) []ledger.Member {
	return slices.DeleteFunc(slices.Clone(next.Members), func(m ledger.Member) bool {
		_, was := chg.Charter().MemberByNode(m.Node)
		return was
	})
}

// eachNewMember runs f for all new members at once, and joins the errors.
func (chg *Changer) eachNewMember(ctx context.Context, next ledger.Charter, f func(context.Context, ledger.Member) error) (failed error) {
	members := chg.newMembers(next)
	wait := poll.Wait{Enough: len(members), Limit: chg.newcomerLimit()}
	for _, a := range poll.Gather(ctx, members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, f(ctx, m)
	}) {
		failed = errors.Join(failed, a.Err)
	}
	return failed
}

// prepareNewMembers gives the new members the ledger, so that their next keys cannot be evicted.
func (chg *Changer) prepareNewMembers(ctx context.Context, next ledger.Charter) error {
	return chg.eachNewMember(ctx, next, func(ctx context.Context, m ledger.Member) error {
		_, err := chg.askKey(ctx, m) // without one it does not accept the vault
		// A former member gives one only after it has learnt of the charter in force.
		if errors.Is(err, ledger.ErrBehind) {
			if err = chg.Driver().HandLane(ctx, m, chg.Charter().Owner); err == nil {
				_, err = chg.askKey(ctx, m)
			}
		}
		if err != nil {
			return fmt.Errorf("ask %s for a vote key: %w", m.Name, err)
		}
		if err := chg.unlessMendable(next, chg.admit(ctx, m)); err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		return nil
	})
}

// checkNewMembers refuses a successor that names a key which a new member does not offer any more.
func (chg *Changer) checkNewMembers(ctx context.Context, next ledger.Charter) error {
	return chg.eachNewMember(ctx, next, func(ctx context.Context, m ledger.Member) error {
		key, err := chg.askKey(ctx, m)
		switch {
		case err != nil:
			return fmt.Errorf("ask %s for a vote key: %w", m.Name, err)
		case key.Vote != m.Vote:
			return fmt.Errorf("%s: %w; veto the request, if there is one, and repeat the change", m.Name, ErrOtherKey)
		}
		return nil
	})
}
