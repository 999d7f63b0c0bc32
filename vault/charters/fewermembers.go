package charters

import (
	"context"
	"errors"
	"fmt"

	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// This file holds the rule that a successor has a quorum that can vote. With as many members as before,
// the freezes and checkNewMembers show that. With fewer, those that leave may supply the freezes, and
// those that stay may have lost their keys: such a vault can be beyond rescue.
//
// SPEC: A successor with fewer members goes on only if a quorum of them shows its keys.

// checkFewerMembers refuses a smaller successor of whose members too few have the keys that it names.
func (chg *Changer) checkFewerMembers(ctx context.Context, next ledger.Charter) error {
	if len(next.Members) >= len(chg.Charter().Members) {
		return nil
	}
	wait := poll.Wait{Enough: next.Quorum(), Grace: poll.AskGrace, Limit: 2 * poll.AskLimit}
	answers := poll.Gather(ctx, next.Members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, chg.hasKey(ctx, m)
	})
	if have := poll.Succeeded(answers); have < next.Quorum() {
		return fmt.Errorf("too few of the remaining members could vote; bring them back first, if need be with holdfast vault change --renew --phrase-file KIT: %w", poll.TooFew(answers, have, next.Quorum()))
	}
	return nil
}

// hasKey checks that a member of a successor has the ledger, and the vote key that is named for it.
func (chg *Changer) hasKey(ctx context.Context, m ledger.Member) error {
	nonce := ledger.KeyNonce(chg.Charter().CID())
	heads, err := chg.Member(m).Heads(ctx, chg.Vault(), nonce)
	if chg.keepsKey(m) && err == nil {
		_, err = ledger.VerifyHeads(heads, chg.Charter(), m, nonce)
	}
	if chg.keepsKey(m) || errors.Is(err, ledgerrpc.ErrUnknownVault) {
		return err
	}
	key, err := chg.askKey(ctx, m)
	if err == nil && key.Vote != m.Vote {
		err = ErrOtherKey
	}
	return err
}
