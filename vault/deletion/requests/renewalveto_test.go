//go:build slow

package requests_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// The device is told so, a liar that shows its veto ends nothing, and the owner's veto counts.
func TestDeviceVetoesNoRenewal(t *testing.T) {
	t.Parallel()
	b := requeststest.NewQuickChamber(t, 4)
	next := b.Vault.Next(nil)
	r := b.Vault.DraftRequest(ledger.RequestCharter)
	r.Successor = next.CID()
	request, err := ledger.SignRequest(b.Vault.Owner, r)
	b.Must(err)
	for _, s := range b.Stores {
		b.Must(s.Request(b.Vault.ID(), request, next))
	}
	if _, err := requests.Opine(t.Context(), b.Council, b.Only(), ledger.Veto, b.Lane.Key); !errors.Is(err, requests.ErrOwnersVeto) {
		t.Errorf("the device's veto: %v", err)
	}
	lie, err := ledger.Case{
		Request: request, Successor: next, First: ledger.Millis(b.Now), State: ledger.StateVetoed,
		Vetoes: []ident.Signed{b.Vault.Opinion(b.Lane.Key, ledger.Veto, request.CID())},
	}.Encode()
	b.Must(err)
	liar := b.Vault.Members[0].Node.Public()
	b.Seats[liar] = showing{b.Seats[liar], [][]byte{lie}}
	k := b.Only()
	if k.State != ledger.StatePassed || len(k.Vetoes) > 0 {
		t.Errorf("beside a liar: %s, %d vetoes", k.State, len(k.Vetoes))
	}
	_, err = requests.Opine(t.Context(), b.Council, k, ledger.Veto, b.Vault.Owner)
	if state := b.Only().State; err != nil || state != ledger.StateVetoed {
		t.Errorf("after the owner's veto: %s: %v", state, err)
	}
}
