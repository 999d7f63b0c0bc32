package ledgerrpc_test

import (
	"bytes"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
)

func aChange(t *testing.T, v *ledgertest.Vault) []byte {
	r := v.DraftRequest(ledger.RequestCharter)
	r.Successor = v.Signed.CID()
	request, err := ledger.SignRequest(v.Owner, r)
	if err != nil {
		t.Fatal(err)
	}
	p, err := ledger.Case{Request: request, Successor: v.Signed, State: ledger.StateVoid}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestShortCasesLackOnlyPastChanges(t *testing.T) {
	f := newFake()
	m := serve(t, f, ledgerrpc.Limits{}, ident.Signed{})
	lists := func(m *ledgerrpc.Member, want ...[]byte) {
		t.Helper()
		if got, err := m.Cases(t.Context(), vault, ident.CID{}); err != nil || !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("%d cases, want %d: %v", len(got), len(want), err)
		}
	}
	earlier, inForce := ledgertest.NewVault("cases", 2), ledgertest.NewVault("in force", 2)
	f.charters = []ident.Signed{earlier.Signed, inForce.Signed}
	recent, past, deletion := aChange(t, inForce), aChange(t, earlier), aCase(1)
	f.cases = [][]byte{recent, past, deletion}
	lists(m.Short(), recent, deletion)
	lists(m, recent, past, deletion)
	f.cases = [][]byte{past}
	lists(m.Short())
}
