package member_test

import (
	"fmt"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// What was released comes in short pages: it grows every night, and who looks for what is open must
// not wait for it. What may still pass comes in one page with as much.
func TestPastCasesComeInShortPages(t *testing.T) {
	c := newCourt(t, atOnce)
	segments, store := c.add("one", 2).Segments(), c.stores[0]
	var requests []ident.CID
	for i := range segments {
		var targets []ident.CID
		for j := range ledger.MaxTargets {
			targets = append(targets, ident.SumDagCBOR(fmt.Append(nil, i, j)))
		}
		request := c.vault.Request(c.vault.Owner, ledger.RequestRelease, targets...)
		mustNot(t, store.Request(c.id(), request, ident.Signed{}))
		requests = append(requests, request.CID())
	}
	if page := must(store.Cases(c.id(), ident.CID{}, 0)); len(page) != 2 {
		t.Errorf("%d open requests in a page", len(page))
	}
	for i, request := range requests {
		release := c.vault.Release(request, segments[i])
		cert, _, err := ledger.NewReleaseCertificate(release, c.vault.Consents(release, 3), c.vault.Charter)
		mustNot(t, err)
		mustNot(t, store.Release(c.id(), cert))
	}
	page := must(store.Cases(c.id(), ident.CID{}, 0))
	if len(page) != 1 {
		t.Fatalf("%d released requests in a page", len(page))
	}
	first := must(ledger.VerifyCase(page[0], c.id())).Asked().CID()
	if rest := must(store.Cases(c.id(), first, 0)); len(rest) != 1 {
		t.Errorf("%d released requests behind the first", len(rest))
	}
}

// Large requests take more of the room, so that clients can fetch all that may pass.
func TestLargeRequestsTakeMoreRoom(t *testing.T) {
	c := newCourt(t)
	successor := c.vault.Next(func(ch *ledger.Charter) {
		ledgertest.Guardians(60, 2)(ch)
		for i := range ch.Guardians {
			ch.Guardians[i].Envelope = make([]byte, ledger.MaxEnvelope)
		}
	})
	ask := func(i int) error {
		r := c.vault.DraftRequest(ledger.RequestCharter)
		r.Successor, r.Reason = successor.CID(), fmt.Sprint(i)
		return c.stores[0].Request(c.id(), must(ledger.SignRequest(c.vault.Owner, r)), successor)
	}
	for i := range 8 {
		mustNot(t, ask(i))
	}
	wantErr(t, ask(8), member.ErrFull)
}

// A policy does not ask again for what was vetoed under an earlier charter, so that veto is listed before
// the releases, of which a client may get only some.
func TestVetoOfAnEarlierCharterComesBeforeReleases(t *testing.T) {
	c := newCourt(t, atOnce)
	one, two := c.add("one", 1), c.add("two", 1)
	vetoed, done := c.ask(ledger.RequestRelease, one), c.ask(ledger.RequestRelease, two)
	c.opine(ledger.Veto, vetoed, 0)
	c.opine(ledger.Approve, done, 0, 1)
	c.release(done, two.Segments()...)
	c.renew()
	page := must(c.stores[0].Cases(c.id(), ident.CID{}, 0))
	if first := must(ledger.VerifyCase(page[0], c.id())).Asked().CID(); first != vetoed {
		t.Errorf("%v is listed first", first)
	}
}
