//go:build slow

package requests_test

import (
	"context"
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// collector is a member that shows one case, and keeps the opinions that it gets.
type collector struct {
	poll.Seat
	shown []byte
	kept  chan ident.Signed
}

func (s collector) Cases(_ context.Context, _, after ident.CID) ([][]byte, error) {
	if after.Defined() {
		return nil, nil
	}
	return [][]byte{s.shown}, nil
}

func (s collector) Opine(_ context.Context, _ ident.CID, _ ledger.Stance, opinion ident.Signed) error {
	s.kept <- opinion
	return nil
}

// With the words, a liar can show a request whose changes no guardian can list, and make it valid later.
// The command fails at the other members, so the guardian does not know that an approval exists.
func TestNoApprovalOfUnseenChanges(t *testing.T) {
	for name, hide := range map[string]func(*ledger.Request, *ident.Signed){
		"a spoilt signature": func(_ *ledger.Request, next *ident.Signed) { next.Signature[0] ^= 1 },
		"a later charter":    func(r *ledger.Request, next *ident.Signed) { r.Charter = next.CID() },
	} {
		b := requeststest.NewChamber(t, 4, 3)
		next := b.Vault.Next(func(c *ledger.Charter) { c.Guardians = c.Guardians[:2] })
		r := ledger.Request{
			Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Kind: ledger.RequestCharter, Successor: next.CID(), Clock: ledger.Millis(b.Now),
		}
		hide(&r, &next)
		signed, err := ledger.SignRequest(b.Vault.Owner, r)
		b.Must(err)
		shown, err := ledger.Case{Request: signed, Successor: next, First: r.Clock, State: ledger.StateRequested}.Encode()
		b.Must(err)
		first, kept := b.Vault.Charter.Members[0].Node, make(chan ident.Signed, 1)
		b.Seats[first] = collector{b.Seats[first], shown, kept}
		_, err = requests.Opine(t.Context(), b.Council, b.Unspread(), ledger.Approve, b.Guardians[0])
		if !errors.Is(err, ledger.ErrSettled) || len(kept) > 0 {
			t.Errorf("%s: the liar has %d approvals: %v", name, len(kept), err)
		}
	}
}
