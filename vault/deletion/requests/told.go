package requests

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/mailrpc"
	"holdfast/p2p/poll"
)

// Told says which guardians would hear of a request by mail, on each member's own word. A guardian's own
// watch is unknown here. The zero value is that of a vault without guardians.
type Told struct {
	Guardians []ToldGuardian // in the charter's order
	Offering  int            // members whose operators allow mail to guardians
	Silent    []string       // members that have not answered, and count as telling none
}

// ToldGuardian is a guardian with the operators that would write to her. A charter has one member for each operator.
type ToldGuardian struct {
	Name      string
	Key       ident.PublicKey
	Operators []string
}

// Untold names the guardians that no operator would tell.
func (t Told) Untold() (names []string) {
	for _, g := range t.Guardians {
		if len(g.Operators) == 0 {
			names = append(names, g.Name)
		}
	}
	return names
}

// MailWait is how long members are waited for about mail. Each one counts, but none may hold up a veto.
func MailWait(ch ledger.Charter) poll.Wait {
	return poll.Wait{Enough: ch.Quorum(), Grace: 2 * time.Second, Limit: poll.AskLimit}
}

// WhoIsTold asks all members.
func WhoIsTold(ctx context.Context, ch ledger.Charter, c mailrpc.Client) (t Told) {
	if len(ch.Guardians) == 0 {
		return t
	}
	for _, g := range ch.Guardians {
		t.Guardians = append(t.Guardians, ToldGuardian{Name: g.Name, Key: g.Key})
	}
	ask := func(ctx context.Context, m ledger.Member) (mailrpc.Offer, error) { return c.Told(ctx, m.Node, ch.ID()) }
	for _, a := range poll.Gather(ctx, ch.Members, MailWait(ch), ask) {
		if a.Err != nil {
			t.Silent = append(t.Silent, a.Member.Name)
			continue
		}
		if a.Value.Mails {
			t.Offering++
		}
		for i, g := range t.Guardians {
			if slices.Contains(a.Value.Told, g.Key) {
				t.Guardians[i].Operators = append(g.Operators, a.Member.Name)
			}
		}
	}
	return t
}
