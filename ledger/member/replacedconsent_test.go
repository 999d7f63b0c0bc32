package member_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// A member consents to release a head that a shorter entry then replaces. The numbers of its
// segments go to the lane's next entry, which must get its vote.
func TestConsentForAReplacedHeadClosesNoLane(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	long, short := c.snapshot(c.lane, "long", 3), c.snapshot(c.lane, "short", 1)
	c.world.certify(c.voted(long, 0, 1, 2), 0)
	c.world.certify(c.again(c.lane, short, 1, c.reports(c.lane, short, 1, 1, 2, 3), 1, 2, 3), 3)
	c.world.certify(c.again(c.lane, long, 2, c.reports(c.lane, long, 2, 0, 1, 2), 0, 1, 2), 1)
	request := c.ask(ledger.RequestRelease, long)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.vault.Release(request, namesOf(long)[1:]...)
	must(c.consent(0, release))
	all := []int{0, 1, 2, 3}
	acks := c.world.certify(c.again(c.lane, short, 3, c.reports(c.lane, short, 3, 0, 2, 3), all...), all...)
	c.lane.Advance(short)
	next := c.snapshot(c.lane, "next", 1)
	next.Proposal = c.lane.Above(next, acks...)
	c.run(c.lane, next)
	c.add("reuses it", 1, 1)
}

// A consent holds again when the head comes back that another one had replaced.
func TestConsentOutlastsAReplacement(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	long, short := c.snapshot(c.lane, "long", 3), c.snapshot(c.lane, "short", 1)
	c.world.certify(c.voted(long, 0, 1, 2), 0)
	other := c.again(c.lane, short, 1, c.reports(c.lane, short, 1, 1, 2, 3), 1, 2, 3)
	request := c.ask(ledger.RequestRelease, long)
	c.opine(ledger.Approve, request, 0, 1)
	must(c.consent(0, c.vault.Release(request, namesOf(long)...)))
	if err := c.stores[0].Adopt(c.id(), ident.PublicKey{}, ledger.Link{V: 1, Entry: short.Signed, Cert: other, Body: short.Body}); err != nil {
		t.Fatal(err)
	}
	acks := c.world.certify(c.again(c.lane, long, 2, c.reports(c.lane, long, 2, 1, 2, 3), 1, 2, 3), 0, 1, 2, 3)
	c.lane.Advance(long)
	next := c.snapshot(c.lane, "next", 1, 2)
	next.Proposal = c.lane.Above(next, acks...)
	_, err := c.propose(0, next)
	wantSegments(t, err, ledger.ErrClosing, namesOf(long)[2])
}

// contest leaves long as the head of members 0 and 1, and has its release pass there.
// It returns the request, and a later certificate of short that a liar withholds.
func (c *court) contest(long, short ledgertest.Step) (request ident.CID, withheld []byte) {
	c.t.Helper()
	c.world.certify(c.voted(long, 0, 1, 2), 0)
	c.world.certify(c.again(c.lane, short, 1, c.reports(c.lane, short, 1, 1, 2, 3), 1, 2, 3), 3)
	c.world.certify(c.again(c.lane, long, 2, c.reports(c.lane, long, 2, 0, 1, 2), 0, 1, 2), 1)
	withheld = c.again(c.lane, short, 3, c.reports(c.lane, short, 3, 0, 2, 3), 0, 2, 3)
	request = c.ask(ledger.RequestRelease, long)
	c.opine(ledger.Approve, request, 0, 1)
	return request, withheld
}

// releaseWithLiar has members 0 and 1 keep a release, as earlier versions certified it with a liar.
func (c *court) releaseWithLiar(release []byte) {
	c.t.Helper()
	cert, _, err := ledger.NewReleaseCertificate(release, c.vault.Consents(release, 3), c.vault.Charter)
	if err = errors.Join(err, c.stores[0].Release(c.id(), cert), c.stores[1].Release(c.id(), cert)); err != nil {
		c.t.Fatal(err)
	}
}

// replaceBy makes a rival of the head final by its certificate, and returns the acks.
func (c *court) replaceBy(rival ledgertest.Step, cert []byte) []ident.Signed {
	c.t.Helper()
	c.adopt(1, ledger.Link{V: 1, Entry: rival.Signed, Cert: cert, Body: rival.Body})
	c.lane.Advance(rival)
	return c.world.certify(cert, 0, 1, 2, 3)
}

// bringing makes the lane's next entry, whose only new segment another entry has brought too.
func (c *court) bringing(other ledgertest.Step, row int) ledgertest.Step {
	k := c.lane.Commit("again", 1)
	k.Body.Segments[0] = must(ledger.ParseSnapshotBody(other.Body)).Segments[row]
	k.Promise(c.lane)
	return c.lane.Finish(k)
}

// The numbers of a released head go to the lane's next entry once a shorter one replaces it. That entry
// must get its votes, and its segments their audits and repairs.
func TestReleaseOfAReplacedHeadClosesNoLane(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	long, short := c.snapshot(c.lane, "long", 3), c.snapshot(c.lane, "short", 1)
	request, withheld := c.contest(long, short)
	c.releaseWithLiar(c.vault.Release(request, namesOf(long)[1:]...))
	acks := c.replaceBy(short, withheld)
	next := c.snapshot(c.lane, "next", 2)
	next.Proposal = c.lane.Above(next, acks...)
	c.run(c.lane, next)
	for i, s := range c.stores {
		if n := must(s.Custody(c.id())).Len(); n != 3 {
			t.Errorf("member %d looks after %d segments, want 3", i, n)
		}
	}
}

// Holders erase segments by name, so a released one must not get into a final entry under another number.
func TestReleasedSegmentGetsNoOtherNumber(t *testing.T) {
	t.Parallel()
	t.Run("by an earlier rival", func(t *testing.T) {
		c := newCourt(t, atOnce)
		long := c.snapshot(c.lane, "long", 3)
		request, _ := c.contest(long, c.bringing(long, 2))
		_, err := c.consent(0, c.vault.Release(request, namesOf(long)[2]))
		wantSegments(t, err, ledger.ErrNotFree, namesOf(long)[2])
	})
	t.Run("by a later rival", func(t *testing.T) {
		c := newCourt(t, atOnce)
		long := c.snapshot(c.lane, "long", 3)
		rival := c.bringing(long, 2)
		c.world.certify(c.voted(long, 0, 1, 2), 0)
		request := c.ask(ledger.RequestRelease, long)
		c.opine(ledger.Approve, request, 0, 1)
		must(c.consent(0, c.vault.Release(request, namesOf(long)[2])))
		rival.Proposal = c.lane.Again(rival, 1, c.reports(c.lane, rival, 1, 1, 2, 3)...)
		_, err := c.propose(0, rival)
		wantErr(t, err, ledger.ErrIntroduced)
	})
	t.Run("by the next entry", func(t *testing.T) {
		c := newCourt(t, atOnce)
		long, short := c.snapshot(c.lane, "long", 3), c.snapshot(c.lane, "short", 1)
		request, withheld := c.contest(long, short)
		c.releaseWithLiar(c.vault.Release(request, namesOf(long)[2]))
		acks := c.replaceBy(short, withheld)
		next := c.bringing(long, 2)
		next.Proposal = c.lane.Above(next, acks...)
		for _, i := range []int{0, 1} {
			_, err := c.propose(i, next)
			wantErr(t, err, ledger.ErrIntroduced)
		}
	})
}

// A member that holds a head's rival can never take a release of that head's segments. With a liar, no
// quorum would be left to undo it, and the other snapshots of its request would stay deleted.
func TestReleasedHeadHasNoRival(t *testing.T) {
	t.Parallel()
	t.Run("vote first", func(t *testing.T) {
		c := newCourt(t, atOnce)
		old := c.add("old", 1)
		long, short := c.snapshot(c.lane, "long", 3), c.snapshot(c.lane, "short", 1)
		c.contest(long, short)
		request := c.ask(ledger.RequestRelease, old, long)
		c.opine(ledger.Approve, request, 0, 1)
		_, err := c.consent(1, c.vault.Release(request, namesOf(old)[0], namesOf(long)[2]))
		wantSegments(t, err, ledger.ErrNotFree, namesOf(long)[2])
		must(c.consent(1, c.vault.Release(request, c.free(1, request)...)))
	})
	t.Run("consent first", func(t *testing.T) {
		c := newCourt(t, atOnce)
		long, short := c.snapshot(c.lane, "long", 3), c.snapshot(c.lane, "short", 1)
		c.world.certify(c.voted(long, 0, 1, 2), 0)
		request := c.ask(ledger.RequestRelease, long)
		c.opine(ledger.Approve, request, 0, 1)
		must(c.consent(0, c.vault.Release(request, namesOf(long)[2])))
		short.Proposal = c.lane.Again(short, 1, c.reports(c.lane, short, 1, 1, 2, 3)...)
		_, err := c.propose(0, short)
		wantSegments(t, err, ledger.ErrClosing, namesOf(long)[2])
	})
}

// A request names a head that is replaced after the release. Member 2 hears of that release only under
// the next charter, and without the liar the undo needs it.
func TestVoidTargetBlocksNoUndo(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	old := c.add("old", 1)
	long, short := c.snapshot(c.lane, "long", 3), c.snapshot(c.lane, "short", 1)
	_, withheld := c.contest(long, short)
	request := c.ask(ledger.RequestRelease, old, long)
	release := c.vault.Release(request, namesOf(old)...)
	c.releaseWithLiar(release)
	cert := must(c.stores[0].Released(c.id(), 1, 1))[0].Cert
	c.replaceBy(short, withheld)
	c.renew()
	mustNot(t, c.stores[2].Release(c.id(), cert))
	for _, s := range c.stores[:3] {
		must(s.Undo(c.id(), c.vault.Undo(c.vault.Owner, ident.SumDagCBOR(release))))
	}
}
