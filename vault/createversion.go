package vault

import (
	"cmp"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault/charters"
)

// version chooses the version of a new vault's charter: the newest, unless the options name one
// or a member's program is older. Other old nodes of its operators only get no shards.
func (c CreateOptions) version(members []ledger.Member, admitted []ident.PublicKey, nodes []p2p.Node) (int64, error) {
	draft := ledger.Charter{V: cmp.Or(c.Version, ledger.NewestCharter), Members: members, Admitted: admitted}
	holders := slices.DeleteFunc(slices.Clone(nodes), func(n p2p.Node) bool { return !draft.Admits(n.Certificate.Operator) })
	voters := slices.DeleteFunc(slices.Clone(holders), func(n p2p.Node) bool {
		_, votes := draft.MemberByNode(n.Certificate.Node)
		return !votes
	})
	if err := charters.CheckPrograms(draft.V, voters); err != nil {
		if c.Version != 0 || c.StrictHolds > 0 || c.GuardedMembers || c.Rights == ledger.Gateway {
			return 0, err
		}
		c.Options.Warn(fmt.Sprintf("the vault gets a charter of version 1, without holds, because %v; when they are updated: holdfast vault change --upgrade --phrase-file KIT", err))
		return ledger.CharterV1, nil
	}
	if err := charters.CheckPrograms(draft.V, holders); err != nil {
		c.Options.Warn(fmt.Sprintf("%v; they get no shards of this vault until they are updated", err))
	}
	return draft.V, nil
}

// MaxMembers is how many of its operators a new vault makes members.
const MaxMembers = maxOperators
