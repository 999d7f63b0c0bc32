//go:build slow

package mailer

import (
	"context"
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/mailrpc"
)

func TestTheLastMemberThatWouldWriteSaysSo(t *testing.T) {
	o := newOffice(t)
	own := o.confirmed("en")
	o.wantNone(day)
	v := ledgertest.NewFollowingVault("street", 4)
	owner := v.OwnerLane()
	// lettersAfter has the members admit a server, while the others answer so.
	lettersAfter := func(name string, offer mailrpc.Offer, err error) int {
		v.Take(owner, ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{ledgertest.NewMember(name).Server()}})
		ch := v.Charter
		ch.Guardians = o.Vault.Charter.Guardians
		o.AskTold = func(context.Context, ident.PublicKey, ident.CID) (mailrpc.Offer, error) { return offer, err }
		o.Chamber.Now = o.Chamber.Now.Add(day)
		l := o.looks[o.Vault.ID()]
		l.made, l.others = o.Chamber.Now, o.otherWritersOf(t.Context(), ch, l, o.Chamber.Now)
		return len(o.after(time.Second, anna))
	}
	writes := mailrpc.Offer{Mails: true, Told: []ident.PublicKey{own.By}}
	for i, c := range []struct {
		offer   mailrpc.Offer
		err     error
		letters int
	}{
		{offer: writes},
		{err: errors.New("this node is cut off")},
		{letters: 1},
		{}, // she has been told
		{offer: writes},
		{letters: 1},
	} {
		if got := lettersAfter(string(rune('a'+i)), c.offer, c.err); got != c.letters {
			t.Errorf("change %d: %d letters, not %d", i+1, got, c.letters)
		}
	}
}
