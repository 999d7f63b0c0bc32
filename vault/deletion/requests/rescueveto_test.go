//go:build slow

package requests_test

import (
	"context"
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// takesNoOpinion is a member that is out of reach when an opinion is given.
type takesNoOpinion struct{ poll.Seat }

func (takesNoOpinion) Opine(context.Context, ident.CID, ledger.Stance, ident.Signed) error {
	return poll.ErrNetwork
}

// Members 2 and 3 have lost their votes. If member 1 lies, only member 0 can stop the rescue.
func TestVetoOfARescueMustReachItsVoters(t *testing.T) {
	t.Parallel()
	b := requeststest.NewChamber(t, 4, 3)
	next := b.Vault.Next(func(c *ledger.Charter) {
		for i, m := range b.Vault.Members {
			c.Members[i] = m.Renewed("2").Listed()
		}
	})
	request := b.Vault.AskRescue(next, b.Vault.Losses(ledgertest.Start(), next, 2, 3))
	for _, s := range b.Stores {
		b.Must(s.Request(b.Vault.ID(), request, next))
	}
	b.Approve(2)
	b.Now = b.Now.Add(b.Vault.Charter.RescueWait())
	k := b.Only()
	vetoWithout := func(i int) (int, error) {
		node := b.Vault.Members[i].Node.Public()
		seat := b.Seats[node]
		b.Seats[node] = takesNoOpinion{seat}
		defer func() { b.Seats[node] = seat }()
		return requests.Opine(t.Context(), b.Council, k, ledger.Veto, b.Guardians[2])
	}
	if kept, err := vetoWithout(0); kept != 3 || !errors.Is(err, poll.ErrNoQuorum) {
		t.Errorf("%d members keep the veto: %v", kept, err)
	}
	if k := b.Unspread(); k.Says(ledger.StatePassed) != 1 {
		t.Errorf("the rescue has not passed at the member that was away: %+v", k.Views)
	}
	if kept, err := vetoWithout(3); kept != 3 || err != nil {
		t.Errorf("without a member that does not vote, %d keep the veto: %v", kept, err)
	}
}
