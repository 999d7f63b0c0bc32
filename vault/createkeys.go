package vault

import (
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/charters"
)

// takeVoteKeys gives the members of a new vault the vote keys that they have named, in their
// order. A member that names none, or another member's, signs under the vote key of its node's
// certificate. If that is another member's as well, there is no charter with both.
func (n *newVault) takeVoteKeys(answers []poll.Answer[charters.OwnKey]) error {
	members := n.plan.Members
	charters.RefuseTaken(members, answers, nil, func(ledger.Member) bool { return false })
	for i, a := range answers {
		if a.Err != nil && n.plan.Version == ledger.CharterV3 {
			return fmt.Errorf("%s provided no vote key, which a vault that follows its operators needs; try again, or add --absent-after 0: %w", a.Member.Name, a.Err)
		}
		if a.Err != nil {
			n.Options.Warn(fmt.Sprintf("%s did not provide a separate vote key for this vault: %v", a.Member.Name, a.Err))
			continue
		}
		members[i].Vote = a.Value.Vote
	}
	names := map[ident.PublicKey]string{}
	for _, m := range members {
		for _, key := range []ident.PublicKey{m.Operator, m.Node, m.Vote} {
			if other, taken := names[key]; taken {
				return fmt.Errorf("operators %s and %s: %w; choose without one of them, with --operators FILE", other, m.Name, charters.ErrTaken)
			}
			names[key] = m.Name
		}
	}
	return nil
}
