//go:build slow

package requests_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// TestSplitUndo: an undo that two of four members hear in time, and two too late, can neither be
// finished nor be known to have failed. Its snapshot can be asked for again, and is released
// whole: once.
func TestSplitUndo(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	entry, segments := b.Snapshot("one", 3)
	request := b.Request(b.Vault.Owner, []ident.CID{entry})
	done, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
	b.Must(err)
	undo := b.Vault.Undo(b.Vault.Owner, done.Releases[0])
	for _, s := range b.Stores[:2] {
		_, err := s.Undo(b.Vault.ID(), undo)
		b.Must(err)
	}
	b.Now = b.Now.Add(b.Vault.Charter.Terms().Trash)
	if _, err := requests.Undo(t.Context(), b.Council, b.Only(), b.Vault.Owner); !errors.Is(err, ledger.ErrTooLate) {
		t.Fatalf("the undo of two members: %v", err)
	}

	again := func() bool {
		t.Helper()
		r := releases.New(t.TempDir())
		for i := range b.Stores {
			b.Take(r, i)
		}
		_, err := releases.Learn(t.Context(), b.Council, r, nil, b.Charters()) // fetches the request
		b.Must(err)
		return requests.HalfTakenBack(t.Context(), b.Council, r.Of(entry))
	}
	if !again() {
		t.Fatal("its snapshot cannot be asked for again")
	}
	second := b.Request(b.Vault.Owner, []ident.CID{entry})
	if second.CID() == request.CID() {
		t.Fatal("it is the same request")
	}
	cases, _, err := requests.Docket(t.Context(), b.Council, releases.New(t.TempDir()))
	b.Must(err)
	for _, k := range cases {
		if k.Request.CID() == second.CID() {
			done, err = requests.CarryOut(t.Context(), b.Council, k)
			b.Must(err)
		}
	}
	if done.Request != second.CID() || done.Segments != len(segments) {
		t.Errorf("released once more: %+v", done)
	}
	if again() {
		t.Error("it can be asked for a third time")
	}
}
