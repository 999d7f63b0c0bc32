package member_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// expiring lets snapshots expire ten days after the next one.
func expiring(c *ledger.Charter) {
	c.Retention, c.Cooling, c.Expiry = 0, 0, ledger.Expiry{After: 10 * 24 * 3600, Newer: 1}
}

// holding allows strict holds of up to 100 days.
func holding(c *ledger.Charter) { c.V, c.StrictHolds = ledger.CharterV2, 100*24*3600 }

func (c *court) hold(d time.Duration, strict bool, targets ...ledgertest.Step) ledgertest.Step {
	return c.lane.Hold(ledger.Hold{Targets: names(targets), Until: ledger.Millis(c.now().Add(d)), Strict: strict})
}

// expirable returns a snapshot that automatic expiry may take.
func (c *court) expirable() ledgertest.Step {
	old := c.add("old", 1)
	c.add("next", 1)
	c.wait(10 * day)
	return old
}

func TestJunkExpiresNoTrueSnapshot(t *testing.T) {
	t.Parallel()
	c := newCourt(t, expiring)
	only := c.add("true", 1)
	c.wait(150 * day)
	c.add("junk", 1)
	request := c.ask(ledger.RequestExpiry, only)
	c.wait(10*day - time.Second)
	c.wantState(request, ledger.StateRetained)
	c.wait(time.Second)
	c.wantState(request, ledger.StatePassed)
}

func TestNewestSnapshotNeverExpires(t *testing.T) {
	t.Parallel()
	c := newCourt(t, expiring, func(ch *ledger.Charter) { ch.Expiry.Newer = 0 })
	first, last := c.add("first", 1), c.add("last", 1)
	c.wait(150 * day)
	c.wantState(c.ask(ledger.RequestExpiry, last), ledger.StateRetained)
	c.wantState(c.ask(ledger.RequestExpiry, first, last), ledger.StateRetained)
	c.wantState(c.ask(ledger.RequestExpiry, first), ledger.StatePassed)
}

// Once its successor is deleted, a snapshot is the newest again.
func TestDeletedSuccessorAgesNoSnapshot(t *testing.T) {
	t.Parallel()
	c := newCourt(t, expiring)
	only, wrong := c.add("true", 1), c.add("wrong", 1)
	request := c.ask(ledger.RequestRelease, wrong)
	c.opine(ledger.Approve, request, 0, 1)
	c.release(request, wrong.Segments()...)
	c.wait(150 * day)
	c.add("junk", 1)
	c.wantState(c.ask(ledger.RequestExpiry, only), ledger.StateRetained)
}

func TestWithheldJunkExpiresNoSnapshot(t *testing.T) {
	t.Parallel()
	c := newCourt(t, expiring)
	only, junk := c.add("true", 1), c.snapshot(c.lane, "junk", 1)
	var votes []ident.Signed
	for i := range c.stores {
		votes = append(votes, must(c.propose(i, junk)))
	}
	c.wait(150 * day)
	cert := must(ledger.NewCertificate(votes, c.vault.Charter))
	must(c.stores[0].Certify(c.id(), cert))
	for _, s := range c.stores[1:] {
		mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, ledger.Link{V: 1, Entry: junk.Signed, Cert: cert, Body: junk.Body}))
	}
	c.wantState(c.ask(ledger.RequestExpiry, only), ledger.StateRetained)
}

func TestHoldStopsRequestsUntilItEnds(t *testing.T) {
	t.Parallel()
	c := newCourt(t, expiring, holding)
	old := c.expirable()
	c.run(c.lane, c.hold(40*day, false, old))
	c.run(c.lane, c.hold(20*day, true, old))
	c.run(c.lane, c.hold(day, true, old)) // shortens nothing
	c.run(c.owner, c.owner.Revoke(c.lane.Key.Public()))
	c.succeed(c.vault.Next(func(ch *ledger.Charter) { ch.StrictHolds = 0 }), false, 0, 1, 2, 3)
	mustNot(t, c.stores[0].Close())
	c.stores[0] = open(t, c.config(0))
	expiry, release := c.ask(ledger.RequestExpiry, old), c.ask(ledger.RequestRelease, old)
	c.opine(ledger.Approve, release, 0, 1)
	for _, step := range []struct {
		wait            time.Duration
		expiry, release ledger.CaseState
	}{
		{20*day - time.Second, ledger.StateRetained, ledger.StateRetained},
		{time.Second, ledger.StateRetained, ledger.StatePassed},
		{20 * day, ledger.StatePassed, ledger.StatePassed},
	} {
		c.wait(step.wait)
		c.wantState(expiry, step.expiry)
		c.wantState(release, step.release)
	}
}

func TestHoldOutlastsALostDatabase(t *testing.T) {
	t.Parallel()
	c := newCourt(t, expiring, holding)
	old := c.expirable()
	c.run(c.lane, c.hold(40*day, false, old))
	mustNot(t, c.stores[0].Close())
	mustNot(t, os.Remove(filepath.Join(c.dirs[0], "member.db")))
	must(member.Rebuild(c.config(0)))
	c.stores[0] = open(t, c.config(0))
	c.wait(20 * day)
	c.wantState(c.ask(ledger.RequestExpiry, old), ledger.StateRetained)
}

func TestHoldAndExpiryExcludeEachOther(t *testing.T) {
	t.Parallel()
	c := newCourt(t, expiring, holding)
	old := c.expirable()
	hold, release := c.hold(40*day, false, old), c.vault.Release(c.ask(ledger.RequestExpiry, old))
	must(c.propose(0, hold))
	_, err := c.consent(0, release)
	wantErr(t, err, ledger.ErrRetention)
	must(c.consent(1, release))
	_, err = c.propose(1, hold)
	wantErr(t, err, ledger.ErrReleasing)
}

func TestHoldFollowsOnlyAnUndoneRelease(t *testing.T) {
	t.Parallel()
	c := newCourt(t, expiring, holding)
	old := c.expirable()
	hold, release := c.hold(40*day, false, old), c.release(c.ask(ledger.RequestExpiry, old))
	_, err := c.propose(3, hold) // it has the certificate, and gave no consent
	wantErr(t, err, ledger.ErrReleasing)
	undo := c.undoBy(release, 0, 1, 2)
	for _, s := range c.stores {
		mustNot(t, s.Undone(c.id(), undo))
	}
	c.run(c.lane, hold)
}

// Consents end with their charter, so a withheld certificate may meet a later hold.
func TestWithheldExpiryTakesNoHeldSnapshot(t *testing.T) {
	t.Parallel()
	c := newCourt(t, expiring, holding)
	old := c.expirable()
	release := c.vault.Release(c.ask(ledger.RequestExpiry, old), old.Segments()...)
	cert := c.certify(release, 0, 1, 2)
	c.succeed(c.vault.Next(nil), false, 0, 1, 2, 3)
	mustNot(t, c.stores[3].Release(c.id(), cert))
	hold := c.hold(40*day, false, old)
	link := ledger.Link{V: 1, Entry: hold.Signed, Cert: c.run(c.lane, hold, 0, 1, 2), Body: hold.Body}
	wantErr(t, c.stores[0].Release(c.id(), cert), ledger.ErrNotFree)
	mustNot(t, c.stores[3].Adopt(c.id(), ident.PublicKey{}, link))
	if got := c.standing(3, ident.SumDagCBOR(release)).State; got != ledger.ReleaseUnknown {
		t.Errorf("the member that took the release first reports state %d", got)
	}
}

func TestHoldRefusals(t *testing.T) {
	t.Parallel()
	c := newCourt(t, holding)
	own, other := c.add("own", 1), c.device("other")
	foreign := c.snapshot(other, "foreign", 1)
	c.run(other, foreign)
	first := c.hold(100*day, true, own)
	c.run(c.lane, first)
	for name, test := range map[string]struct {
		step ledgertest.Step
		want error
	}{
		"above the limit":          {c.hold(101*day, true, own), ledger.ErrSetting},
		"of another device":        {c.hold(day, false, own, foreign), ledger.ErrForbidden},
		"of an unknown snapshot":   {c.hold(day, false, c.snapshot(other, "unknown", 1)), ledger.ErrBehind},
		"of what is no snapshot":   {c.hold(day, false, first), ledger.ErrBehind},
		"in the lane of the owner": {c.owner.Hold(first.Entry.Hold), ledger.ErrKind},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := c.propose(0, test.step)
			wantErr(t, err, test.want)
		})
	}
	old := newCourt(t)
	_, err := old.propose(0, old.hold(day, false, old.add("own", 1)))
	wantErr(t, err, ledger.ErrKind)
}
