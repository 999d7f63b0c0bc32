//go:build slow

package requests_test

import (
	"errors"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// Half of the members consent to a release of many segments, and the request comes to nothing. One
// refusal, which names some, tells a writer all that it has to do without; another request, which
// has closed nothing, costs it nothing.
func TestOneRefusalTellsAllThatIsClosed(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	kept, _ := b.Snapshot("kept", 5)
	old, segments := b.Snapshot("old", 2*ledger.MaxNamed)
	b.Snapshot("new", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{old})
	b.Request(b.Vault.Owner, []ident.CID{kept})
	release := b.Vault.Release(request.CID(), segments...)
	for _, s := range b.Stores[:2] {
		_, err := s.Consent(b.Vault.ID(), ident.PublicKey{}, release)
		b.Must(err)
	}
	veto := b.Vault.Opinion(b.Vault.Owner, ledger.Veto, request.CID())
	for _, s := range b.Stores {
		b.Must(s.Opine(b.Vault.ID(), ledger.Veto, veto))
	}
	var numbers []int64
	for i := range segments {
		numbers = append(numbers, int64(5+i))
	}
	wants, _ := b.Draft("wants", 1, numbers...)
	_, err := b.Stores[0].Propose(b.Vault.ID(), wants.Proposal, wants.Signed, wants.Body)
	var refused *ledger.SegmentsError
	if !errors.As(err, &refused) || len(refused.Segments) != ledger.MaxNamed {
		t.Fatalf("%v", err)
	}
	cases, _, err := requests.Collect(t.Context(), b.Council)
	b.Must(err)
	if all := requests.ClosedWith(t.Context(), b.Council, cases, refused.Segments); !requeststest.SameSet(all, segments) {
		t.Errorf("%d of %d segments are told", len(all), len(segments))
	}
	stranger := []ident.CID{ident.SumDagCBOR([]byte("of no request"))}
	if all := requests.ClosedWith(t.Context(), b.Council, cases, stranger); !slices.Equal(all, stranger) {
		t.Errorf("%d segments are done without for one that no request frees", len(all))
	}
}
