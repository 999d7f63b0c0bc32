package member_test

import (
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// A member in doubt of its clock says what it knows of segments, and nothing by which a
// holder may let go of one that it does not know.
func TestSegmentsInDoubt(t *testing.T) {
	c := newCourt(t)
	one, draft := c.add("one", 1), c.snapshot(c.lane, "draft", 1)
	c.wait(10 * day)
	c.doubt = errors.New("it has jumped")
	nonce, asked := [16]byte{1}, append(one.Segments(), draft.Segments()...)
	for i, s := range c.stores {
		a, err := ledger.VerifySegments(must(s.Segments(c.id(), nonce, asked)), c.vault.Charter, c.vault.Charter.Members[i], nonce, asked)
		if err != nil || a.Clock != 0 || a.States[0].State != ledger.SegmentCertified {
			t.Errorf("member %d: %+v, %v", i, a, err)
		}
	}
}

// A member that has frozen the charter may not know of a successor that is in force: nothing is
// let go because it does not know a segment.
func TestSegmentsWhileFrozen(t *testing.T) {
	c := newCourt(t)
	draft := c.snapshot(c.lane, "draft", 1)
	next, nonce, asked := c.vault.Next(nil), [16]byte{1}, draft.Segments()
	clock := func(i int) int64 {
		a, err := ledger.VerifySegments(must(c.stores[i].Segments(c.id(), nonce, asked)), c.vault.Charter, c.vault.Charter.Members[i], nonce, asked)
		if err != nil {
			t.Fatal(err)
		}
		return a.Clock
	}
	for i, s := range c.stores {
		before := clock(i)
		must(s.Freeze(c.id(), next))
		if after := clock(i); before == 0 || after != 0 {
			t.Errorf("member %d gives the time %d, and %d when it has frozen", i, before, after)
		}
	}
}

// Clocks that are set back for a while shorten neither the cooling-off nor the time for an undo.
func TestNoWaitBeginsInDoubt(t *testing.T) {
	c := newCourt(t)
	one := c.add("one", 1)
	c.wait(40 * day)
	id, s := c.id(), c.stores[0]
	setBack := func(f func()) {
		c.wait(-20 * day)
		c.doubt = errors.New("it has jumped")
		f()
		c.wait(20 * day)
		c.doubt = nil
	}
	opine := func(stance ledger.Stance, request ident.CID, guardian int) error {
		return s.Opine(id, stance, c.vault.Opinion(ledgertest.GuardianKey(guardian), stance, request))
	}
	setBack(func() {
		wantErr(t, s.Request(id, c.vault.Request(c.vault.Owner, ledger.RequestRelease, one.Entry.CID()), ident.Signed{}), ledger.ErrClockDoubt)
	})

	request := c.ask(ledger.RequestRelease, one)
	c.wait(time.Second)
	vetoed := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0)
	setBack(func() {
		mustNot(t, opine(ledger.Approve, request, 0)) // known already
		mustNot(t, opine(ledger.Veto, vetoed, 2))
		_ = opine(ledger.Approve, request, 1)
	})
	c.opine(ledger.Approve, request, 1)
	c.wantState(request, ledger.StateCooling)
	if got := c.state(0, vetoed); got != ledger.StateVetoed {
		t.Errorf("after a veto in doubt: %s", got)
	}

	c.wait(14 * day)
	release := c.vault.Release(request, one.Segments()[0])
	cert := c.certify(release, 0, 1, 2)
	setBack(func() { _ = s.Release(id, cert) })
	c.tell(cert)
	if _, err := s.Undo(id, c.vault.Undo(c.vault.Owner, ident.SumDagCBOR(release))); err != nil {
		t.Error("an undo right after the release:", err)
	}
}

// Clocks that are set back during a backup do not shorten its retention.
func TestNoRetentionBeginsInDoubt(t *testing.T) {
	c := newCourt(t, atOnce, func(ch *ledger.Charter) { ch.Retention = 30 * 24 * 3600 })
	date := func() {
		for _, s := range c.stores {
			mustNot(t, s.DateEntries())
		}
	}
	c.doubt = errors.New("it has jumped") // back by 40 days
	one := c.add("one", 1)
	date()
	c.wait(40 * day)
	c.doubt = nil

	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	c.wantState(request, ledger.StateRetained)
	date()
	c.wait(29 * day)
	date()
	c.wantState(request, ledger.StateRetained)
	c.wait(2 * day)
	c.wantState(request, ledger.StatePassed)
}
