package member_test

import (
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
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
					mustNot(t, errors.Join(s.Adopt(c.id(), link), s.DateEntries()))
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
	mustNot(t, s.Adopt(c.id(), c.vault.Succeed(c.owner, c.vault.Next(nil), false, c.lane)))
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
