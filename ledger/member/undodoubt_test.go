package member_test

import (
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// offBy runs f while all clocks are off by d, and in doubt unless d is 0.
func (c *court) offBy(d time.Duration, f func()) {
	if c.wait(d); d != 0 {
		c.doubt = errors.New("it has jumped")
	}
	f()
	c.wait(-d)
	c.doubt = nil
}

// Clocks in doubt at either end of a freeze neither use up the time for an undo nor make it endless.
func TestFreezeInDoubtKeepsTheUndo(t *testing.T) {
	for name, off := range map[string]struct{ freeze, thaw time.Duration }{
		"ahead at the freeze":  {freeze: 20 * day},
		"behind at the freeze": {freeze: -365 * day},
		"ahead at the thaw":    {thaw: 365 * day},
		"behind at the thaw":   {thaw: -20 * day},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCourt(t, atOnce)
			one := c.add("one", 1)
			request := c.ask(ledger.RequestRelease, one)
			c.opine(ledger.Approve, request, 0, 1)
			release := c.release(request, one.Segments()...)
			next, stores := c.vault.Next(nil), c.stores[:2]
			c.offBy(off.freeze, func() {
				for _, s := range stores {
					must(s.Freeze(c.id(), next))
				}
			})
			c.wait(10 * day)
			link := c.vault.Succeed(c.owner, next, false, c.lane)
			c.offBy(off.thaw, func() {
				for _, s := range stores {
					mustNot(t, errors.Join(s.Adopt(c.id(), ident.PublicKey{}, link), s.DateEntries()))
				}
			})
			c.standing(0, release) // holders ask before the member has tidied up
			for _, s := range stores {
				mustNot(t, s.DateEntries())
			}
			c.wait(6 * day)
			undo := c.vault.Undo(c.vault.Owner, release)
			if _, err := stores[0].Undo(c.id(), undo); err != nil {
				t.Error("an undo within the trash time:", err)
			}
			mustNot(t, stores[1].DateEntries())
			c.wait(day)
			_, err := stores[1].Undo(c.id(), undo)
			wantErr(t, err, ledger.ErrTooLate)
		})
	}
}

// A clock that is set back does not reopen a release that holders were told to erase.
func TestUndoThatWasKeptBackInDoubt(t *testing.T) {
	c := newShared(t)
	cert, _, err := ledger.NewUndoCertificate(c.release, c.vault.Undone(c.release, 3), c.vault.Charter)
	mustNot(t, err)
	s := c.stores[0]
	mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, c.vault.Succeed(c.owner, c.vault.Next(nil), false, c.lane)))
	c.wait(7 * day)
	c.standing(0, c.release)
	c.offBy(-7*day, func() { wantErr(t, s.Undone(c.id(), cert), ledger.ErrClockDoubt) })
	wantErr(t, s.Undone(c.id(), cert), ledger.ErrTooLate)
}

// In doubt, an undo certificate holds back exactly those releases of its request that the member has
// not called permanent.
func TestUndoCertificateInDoubtCoversTheOthers(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	var releases []ident.CID
	for _, segment := range one.Segments() {
		releases = append(releases, c.release(request, segment))
	}
	cert, _, err := ledger.NewUndoCertificate(releases[0], c.vault.Undone(releases[0], 3), c.vault.Charter)
	mustNot(t, err)
	c.offBy(20*day, func() { mustNot(t, c.stores[0].Undone(c.id(), cert)) })
	c.wait(7 * day)
	c.standing(1, releases[1])
	c.offBy(-7*day, func() { mustNot(t, c.stores[1].Undone(c.id(), cert)) })
	for i, want := range []ledger.ReleaseState{ledger.ReleaseUndone, ledger.ReleaseCertified} {
		if got := c.standing(i, releases[1]).State; got != want {
			t.Errorf("member %d reports state %v, want %v", i, got, want)
		}
	}
}

// A member loses its ledger or its database and starts again with its clock a year behind. It then
// hears of a release whose shards are erased, and must not take that for a new one.
func TestLossInDoubtReopensNoRelease(t *testing.T) {
	for _, event := range []string{"wipe", "rebuild"} {
		t.Run(event, func(t *testing.T) {
			c := newCourt(t, atOnce)
			one := c.add("one", 1)
			request := c.ask(ledger.RequestRelease, one)
			c.opine(ledger.Approve, request, 0, 1)
			release := c.release(request, one.Segments()...)
			c.wait(7 * day)
			c.standing(3, release)
			c.succeed(c.vault.Next(nil), false, 0, 1, 2, 3)

			mustNot(t, c.stores[3].Close())
			c.offBy(-365*day, func() {
				if event == "rebuild" {
					must(member.Rebuild(c.config(3)))
					c.stores[3] = open(t, c.config(3))
					return
				}
				m := &c.vault.Members[3]
				c.dirs[3], m.Vote = t.TempDir(), ledgertest.Key("vote key after the loss")
				m.Certificate = must(ledger.SignNodeCertificate(m.Operator, m.Describe()))
				c.stores[3] = open(t, c.config(3))
				must(c.stores[3].Key(c.id(), [16]byte{9}, ""))
				must(c.stores[3].Accept(c.vault.Signed))
			})
			s := c.stores[3]
			c.succeed(c.renewal(3), false, 0, 1, 2)
			follow(t, c.id(), c.stores[0], s, c.owner.Key.Public(), c.lane.Key.Public())
			_, err := s.Undo(c.id(), c.vault.Undo(c.vault.Owner, release))
			wantErr(t, err, ledger.ErrTooLate)

			mustNot(t, s.DateEntries())
			two := c.add("two", 1)
			request = c.ask(ledger.RequestRelease, two)
			c.opine(ledger.Approve, request, 0, 1)
			_, err = s.Undo(c.id(), c.vault.Undo(c.vault.Owner, c.release(request, two.Segments()...)))
			mustNot(t, err)
		})
	}
}

// The trash time that a rebuilt member reports is neither cut short nor prolonged by a clock in doubt.
func TestRebuildInDoubtMovesNoDeadline(t *testing.T) {
	for _, off := range []time.Duration{-365 * day, 365 * day} {
		c := newCourt(t, atOnce)
		one := c.add("one", 1)
		request := c.ask(ledger.RequestRelease, one)
		c.opine(ledger.Approve, request, 0, 1)
		release := c.release(request, one.Segments()...)
		mustNot(t, c.stores[3].Close())
		c.offBy(off, func() { must(member.Rebuild(c.config(3))) })
		c.stores[3] = open(t, c.config(3))
		c.succeed(c.renewal(3), false, 0, 1, 2)
		follow(t, c.id(), c.stores[0], c.stores[3], c.owner.Key.Public())
		if got, want := c.standing(3, release).Until, ledger.Millis(c.now().Add(7*day)); got != want {
			t.Errorf("clock off by %v: the trash time ends at %v, want %v", off, ledger.Time(got), ledger.Time(want))
		}
	}
}

// On a small network a liar and a stranger can make all others doubt their clocks, for as long as the trash
// time runs. Holders must not erase afterwards what a guardian has asked back in time.
func TestDoubtOutlastsNoUndo(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.release(request, one.Segments()...)
	undo := c.vault.Undo(ledgertest.GuardianKey(2), release)
	honest, unasked := c.stores[:3], c.stores[3]

	c.doubt = errors.New("it differs from the median of other nodes")
	for _, s := range honest {
		_, err := s.Undo(c.id(), undo)
		wantErr(t, err, ledger.ErrClockDoubt)
	}
	c.wait(7 * day)
	c.doubt = nil
	for i, s := range honest {
		if got := c.standing(i, release); got.State != ledger.ReleaseUndone {
			t.Fatalf("member %d lets holders erase: %+v", i, got)
		}
		must(s.Undo(c.id(), must(s.Undoing(c.id()))[0].Undo))
	}

	c.standing(3, release)
	c.offBy(-7*day, func() {
		_, err := unasked.Undo(c.id(), undo)
		wantErr(t, err, ledger.ErrClockDoubt)
	})
	if got := c.standing(3, release).State; got != ledger.ReleaseCertified {
		t.Errorf("a permanent release is reopened: state %v", got)
	}
}
