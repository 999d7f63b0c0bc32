//go:build slow

package drain

import (
	"context"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
)

// In both cases the node remembers the opposite of what is true now.
func TestCanStopAsksWhoVotesNow(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	other := b.Vault.Members[1]
	for _, votes := range []bool{false, true} {
		s := checker(t, b, b.Vault.Members, nil)
		if votes {
			s.Lost.Note(members.Voter{Vault: b.Vault.ID(), Vote: other.Vote.Public()}, ledgerrpc.ErrForgotten)
		}
		s.Heads = func(_ context.Context, node ident.PublicKey, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
			if node == other.Node.Public() && !votes {
				return ident.Signed{}, ledgerrpc.ErrForgotten
			}
			m := memberAt(b, node)
			return ledger.SignHeads(m.Vote, ledger.Heads{
				Vault: vault, Charter: b.Vault.Charter.CID(), Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(b.Clock.Now()),
			})
		}
		if can, got := verdictOf(t, s); can != votes {
			t.Errorf("the other member votes: %v; %+v", votes, got)
		}
	}
}
