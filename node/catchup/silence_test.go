//go:build slow

package catchup

import (
	"testing"

	"holdfast/node/members"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
)

// A member that returns with an empty disk answers, and cannot vote. If it passed for whole in between,
// the other operators would hear that the vault has recovered.
func TestASilenceEndsOnceItIsKnownWhetherTheMemberVotes(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	voter := members.Voter{Vault: c.There.Vault.ID(), Vote: c.There.Me.Vote.Public()}
	whole, empty := c.peer, deafPeer{&rpc.Refusal{Err: ledgerrpc.ErrUnknownVault}}
	lost := c.puller.Lost
	for _, step := range []struct {
		name             string
		peer             Peer
		silent, voteless bool
	}{
		{"it is down", deafPeer{}, true, false},
		{"it is back", whole, false, false},
		{"it is down again", deafPeer{}, true, false},
		{"it has denied the vault once", empty, true, false},
		{"it has denied the vault twice", empty, false, true},
	} {
		c.peer = step.peer
		must(t, c.puller.runOnce(t.Context()))
		if silent, voteless := lost.IsSilent(voter), lost.Has(voter); silent != step.silent || voteless != step.voteless {
			t.Errorf("%s: silent %v, without votes %v", step.name, silent, voteless)
		}
	}
}
