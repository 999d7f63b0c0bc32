package ledgerrpc_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
)

func aChange(t *testing.T, state ledger.CaseState) []byte {
	v := ledgertest.NewVault("cases", 2)
	r := v.DraftRequest(ledger.RequestCharter)
	r.Successor, r.Reason = v.Signed.CID(), fmt.Sprint(state)
	request, err := ledger.SignRequest(v.Owner, r)
	if err != nil {
		t.Fatal(err)
	}
	p, err := ledger.Case{Request: request, Successor: v.Signed, State: state}.Encode()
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
	open, past, deletion := aChange(t, ledger.StateRequested), aChange(t, ledger.StateVoid), aCase(1)
	f.cases = [][]byte{open, past, deletion}
	lists(m.Short(), open, deletion)
	lists(m, open, past, deletion)
	f.cases = [][]byte{past}
	lists(m.Short())
}
