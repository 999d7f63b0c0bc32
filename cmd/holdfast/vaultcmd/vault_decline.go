package vaultcmd

import (
	"context"
	"errors"
	"slices"

	"holdfast/p2p/network/pass"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/follow"
)

// carryRefusals adds to a consent the operators that the owner has left out or declined until now. In an open
// network no list says who could have been chosen.
func carryRefusals(ctx context.Context, s *vault.Session, c *charters.Change) error {
	if c.Following.Consent != charters.Given || s.Replica.Charter().Follows() {
		return nil
	}
	facts, _, err := follow.Gather(ctx, s)
	if errors.Is(err, pass.ErrUnclaimed) {
		return nil
	}
	if err != nil {
		return err
	}
	c.Decline = append(c.Decline, facts.Refused()...)
	return nil
}

// recordRefusals writes --decline into the charter of a vault that follows. Its members know no other.
func (r *following) recordRefusals(ctx context.Context) error {
	ch := r.session.Replica.Charter()
	fresh := slices.DeleteFunc(slices.Clone(r.named), ch.Declines)
	if r.dryRun || !ch.Follows() || len(fresh) == 0 {
		return nil
	}
	kit, err := r.readKit()
	if err != nil {
		return err
	}
	change := charters.Change{Decline: fresh, Reason: r.change.reason, RequestOnly: r.change.requestOnly}
	if err := applyChange(ctx, r.App, r.session, kit.Entropy, change, r.change.yes); err != nil {
		return err
	}
	r.facts.Update(r.session)
	return nil
}
