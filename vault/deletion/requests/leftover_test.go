//go:build slow

package requests_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// TestLeftover: two snapshots that share a segment are released by one request after the other.
// What they share goes when the first release is for good, though nobody asks for anything more.
func TestLeftover(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	one, _ := b.Snapshot("one", 2)
	two, _ := b.Snapshot("two", 1, 0)
	docket := func() []requests.Case {
		t.Helper()
		r := releases.New(t.TempDir())
		for i := range b.Stores {
			b.Take(r, i)
		}
		cases, _, err := requests.Docket(t.Context(), b.Council, r)
		b.Must(err)
		return cases
	}
	if _, ok := requests.Leftover(docket()); ok {
		t.Error("something is left of nothing")
	}
	for _, entry := range []ident.CID{one, two} {
		b.Request(b.Vault.Owner, []ident.CID{entry})
		for _, k := range docket() {
			if k.State == ledger.StatePassed {
				done, err := requests.CarryOut(t.Context(), b.Council, k)
				b.Must(err)
				if done.Segments != 1 {
					t.Errorf("%d segments are released, not the one that is not shared", done.Segments)
				}
			}
		}
	}
	b.Now = b.Now.Add(b.Vault.Charter.Terms().Trash)
	for _, want := range []int{1, 0} {
		k, ok := requests.Leftover(docket())
		if !ok {
			t.Fatal("nothing is left over")
		}
		done, err := requests.CarryOut(t.Context(), b.Council, k)
		b.Must(err)
		if done.Segments != want {
			t.Errorf("%d segments are released after the trash time, want %d", done.Segments, want)
		}
	}
}
