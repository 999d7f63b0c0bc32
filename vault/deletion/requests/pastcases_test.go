//go:build slow

package requests_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// slowPast is a member whose answers about what comes behind the first page take too long.
type slowPast struct{ requeststest.StoreSeat }

func (s slowPast) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	if !after.Defined() {
		return s.StoreSeat.Cases(ctx, vault, after)
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

// Every night's expiry adds to what was released. Where the line does not do for all of that, people
// hear of an open request all the same.
func TestLongPastHidesNoOpenRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := requeststest.NewQuickChamber(t, 4)
		old, _ := b.Snapshot("old", 1)
		other, _ := b.Snapshot("other", 1)
		b.Request(b.Vault.Owner, []ident.CID{old})
		_, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
		b.Must(err)
		b.Request(b.Vault.Owner, []ident.CID{other})
		for node, s := range b.Seats {
			b.Seats[node] = slowPast{s.(requeststest.StoreSeat)}
		}
		if cases, st, err := requests.Collect(t.Context(), b.Council); err != nil || len(cases) != 2 || st.Answers != 4 {
			t.Errorf("%d cases by %d members, %v", len(cases), st.Answers, err)
		}
	})
}

// cutPast is a member of which only the first request arrives.
type cutPast struct{ requeststest.StoreSeat }

func (s cutPast) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	if after.Defined() {
		return nil, errCut
	}
	page, err := s.StoreSeat.Cases(ctx, vault, after)
	return page[:min(len(page), 1)], err
}

// What was released can be taken back, and what was taken back is not asked for again, also where so
// much was released since that the line does not do for the request.
func TestLongPastHidesNothingInTheTrash(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	r := releases.New("")
	var shown []ident.Signed
	for i, tag := range []string{"old", "newer"} {
		entry, _ := b.Snapshot(tag, 1)
		b.Now = b.Now.Add(time.Hour)
		shown = append(shown, b.Request(b.Vault.Owner, []ident.CID{entry}))
		cases, _, err := requests.Collect(t.Context(), b.Council)
		b.Must(err)
		if len(cases) != i+1 {
			t.Fatalf("%d cases", len(cases))
		}
		_, err = requests.CarryOut(t.Context(), b.Council, cases[0])
		b.Must(err)
	}
	for node, s := range b.Seats {
		b.Seats[node] = cutPast{s.(requeststest.StoreSeat)}
	}
	for _, want := range []ledger.CaseState{ledger.StateCertified, ledger.StateUndone} {
		b.Take(r, 0)
		r.Requests[shown[0].CID()] = shown[0]
		r.Requests[shown[1].CID()] = shown[1]
		cases, _, err := requests.Docket(t.Context(), b.Council, r)
		b.Must(err)
		k, err := requests.Find(cases, shown[0].CID().Hex())
		if err != nil || k.State != want || len(cases) != 2 {
			t.Fatalf("%d cases, %v; the first request is %q, not %s", len(cases), err, k.State, want)
		}
		if want == ledger.StateCertified {
			_, err = requests.Undo(t.Context(), b.Council, k, b.Vault.Owner)
			b.Must(err)
		}
	}
}
