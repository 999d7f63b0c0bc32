package member_test

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// One member alone hears of a release before the charter gets a successor, and is away while the
// others certify a snapshot that needs what it takes. From then on it does not count for the
// release: under a charter of two members holders would find enough of them.
func TestReleaseThatALaterSnapshotRefutes(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.vault.Release(request, one.Segments()[0])
	cert := c.certify(release, 0, 1, 2)
	mustNot(t, c.stores[3].Release(c.id(), cert))
	c.renew()
	unrelated := c.snapshot(c.lane, "needs the other", 1, 1)
	c.run(c.lane, unrelated, 0, 1, 2)
	mustNot(t, c.stores[3].Adopt(c.id(), ident.PublicKey{}, c.vault.Link(unrelated)))
	if st := c.standing(3, ident.SumDagCBOR(release)); st.State != ledger.ReleaseCertified {
		t.Errorf("a snapshot that needs none of it: %+v", st)
	}
	wants := c.snapshot(c.lane, "needs it", 1, 0)
	c.run(c.lane, wants, 0, 1, 2)
	mustNot(t, c.stores[3].Adopt(c.id(), ident.PublicKey{}, c.vault.Link(wants)))
	if st := c.standing(3, ident.SumDagCBOR(release)); st.State != ledger.ReleaseUnknown {
		t.Errorf("a snapshot that needs it: %+v", st)
	}
	wantSegments(t, c.stores[3].Release(c.id(), cert), ledger.ErrNotFree, one.Segments()[0])
	if _, err := c.propose(3, c.snapshot(c.lane, "needs it still", 1, 0)); err != nil {
		t.Error(err)
	}
}

// A release is taken back while one member is away, and a snapshot needs again what it took. When that
// one has heard of all of it, and the snapshot is gone, nothing is closed there by who shows the release
// once more.
func TestRefutedReleaseThatWasUndone(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.vault.Release(request, one.Segments()[0])
	name, cert := ident.SumDagCBOR(release), c.certify(release, 0, 1, 2)
	c.tell(cert)
	undo, _, err := ledger.NewUndoCertificate(name, c.vault.Undone(name, 3), c.vault.Charter)
	mustNot(t, err)
	for _, s := range c.stores[:3] {
		mustNot(t, s.Undone(c.id(), undo))
	}
	c.renew()
	again := c.snapshot(c.lane, "again", 1, 0)
	c.run(c.lane, again, 0, 1, 2)
	mustNot(t, c.stores[3].Adopt(c.id(), ident.PublicKey{}, c.vault.Link(again)))
	mustNot(t, c.stores[3].Undone(c.id(), undo))
	request = c.ask(ledger.RequestRelease, again)
	c.opine(ledger.Approve, request, 0, 1)
	c.release(request, again.Segments()[0])
	c.wait(8 * day)
	mustNot(t, c.stores[3].Release(c.id(), cert))
	if _, err := c.propose(3, c.snapshot(c.lane, "needs it", 1, 0)); err != nil {
		t.Error(err)
	}
}

// What one member alone took for released, and a later snapshot has refuted, is free there like anywhere
// else when that snapshot goes, also while another release of it is half taken back.
func TestRefutedReleaseKeepsNothing(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	cert := c.certify(c.vault.Release(request, one.Segments()[0]), 0, 1, 2)
	mustNot(t, c.stores[3].Release(c.id(), cert))
	c.renew()
	wants := c.snapshot(c.lane, "needs it", 1, 0)
	c.run(c.lane, wants, 0, 1, 2)
	mustNot(t, c.stores[3].Adopt(c.id(), ident.PublicKey{}, c.vault.Link(wants)))
	c.add("kept", 1)
	request = c.ask(ledger.RequestRelease, one, wants)
	c.opine(ledger.Approve, request, 0, 1)
	half := c.release(request, wants.Segments()[0])
	must(c.stores[3].Undo(c.id(), c.vault.Undo(ledgertest.GuardianKey(2), half)))
	request = c.ask(ledger.RequestRelease, one, wants)
	c.opine(ledger.Approve, request, 0, 1)
	if free := c.free(3, request); !slices.Contains(free, one.Segments()[0]) {
		t.Errorf("%d segments are free, and not the one of the refuted release", len(free))
	}
}

// The writer dies after its certificate, and the member that has the release votes at the next attempt,
// since the entry is bound. It adopts nothing, and must not count for the release either.
func TestBoundSnapshotRefutesARelease(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.vault.Release(request, one.Segments()[0])
	mustNot(t, c.stores[3].Release(c.id(), c.certify(release, 0, 1, 2)))
	c.renew()
	wants := c.snapshot(c.lane, "needs it", 1, 0)
	var first, reports, second []ident.Signed
	for m := range 3 {
		first = append(first, must(c.propose(m, wants)))
	}
	must(c.stores[0].Certify(c.id(), must(ledger.NewCertificate(first, c.vault.Charter))))
	for _, s := range c.stores[:3] {
		reports = append(reports, must(s.Report(c.id(), c.lane.Ask(wants, 1))))
	}
	for _, s := range c.stores[1:] {
		second = append(second, must(s.Propose(c.id(), c.lane.Again(wants, 1, reports...), wants.Signed, wants.Body)))
	}
	must(c.stores[3].Certify(c.id(), must(ledger.NewCertificate(second, c.vault.Charter))))
	if st := c.standing(3, ident.SumDagCBOR(release)); st.State != ledger.ReleaseUnknown {
		t.Errorf("%+v", st)
	}
}

// Clients list the snapshot of a refuted release, so no other request may take what it needs.
func TestRefutedReleaseForgetsNoSnapshot(t *testing.T) {
	c := newCourt(t, atOnce)
	one, two := c.add("one", 2), c.add("two", 1, 1)
	shared := one.Segments()[1]
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	mustNot(t, c.stores[3].Release(c.id(), c.certify(c.vault.Release(request, one.Segments()[0]), 0, 1, 2)))
	c.renew()
	wants := c.snapshot(c.lane, "needs it", 1, 0)
	c.run(c.lane, wants, 0, 1, 2)
	mustNot(t, c.stores[3].Adopt(c.id(), ident.PublicKey{}, c.vault.Link(wants)))
	c.wait(8 * day)
	request = c.ask(ledger.RequestRelease, two)
	c.opine(ledger.Approve, request, 0, 1)
	for i := range c.stores {
		_, err := c.consent(i, c.vault.Release(request, shared))
		wantSegments(t, err, ledger.ErrNotFree, shared)
	}
}
