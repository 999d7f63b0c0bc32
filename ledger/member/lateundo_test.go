package member_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// shared is a vault with two snapshots that share a segment: one is released, the other
// is asked for.
type shared struct {
	*court
	one, two      ledgertest.Step
	first, second ident.CID // requests
	release       ident.CID // of the first
}

func newShared(t *testing.T) *shared {
	t.Helper()
	c := &shared{court: newCourt(t, atOnce)}
	c.one = c.add("one", 2)    // needs 0, 1
	c.two = c.add("two", 1, 0) // needs 0, 2
	c.add("kept", 1)
	c.first = c.ask(ledger.RequestRelease, c.one)
	c.opine(ledger.Approve, c.first, 0, 1)
	c.release = c.court.release(c.first, c.free(0, c.first)...)
	return c
}

// askSecond asks for the other snapshot once the trash time of the first is over.
func (c *shared) askSecond() {
	c.t.Helper()
	c.wait(7 * day)
	c.second = c.ask(ledger.RequestRelease, c.two)
	c.opine(ledger.Approve, c.second, 0, 1)
}

func (c *shared) undo() ident.Signed { return c.vault.Undo(ledgertest.GuardianKey(2), c.release) }

// common is the segment that both need.
func (c *shared) common() ident.CID { return c.one.Segments()[0] }

// Members have given their words for an undo, and the client has died: the certificate may
// still come, so what it brings back is not free, whoever asks.
func TestUndoWithoutCertificate(t *testing.T) {
	c := newShared(t)
	for _, s := range c.stores[:3] {
		must(s.Undo(c.id(), c.undo()))
	}
	c.askSecond()
	for i := range c.stores[:3] {
		if slices.Contains(c.free(i, c.second), c.common()) {
			t.Errorf("member %d finds free what its own word may bring back", i)
		}
		_, err := c.consent(i, c.vault.Release(c.second, c.common()))
		wantSegments(t, err, ledger.ErrNotFree, c.common())
	}
	_, err := c.consent(0, c.vault.Release(c.first, c.one.Segments()[1]))
	if !errors.Is(err, ledger.ErrSettled) {
		t.Errorf("more of a request that is being taken back: %v", err)
	}
	c.wantState(c.first, ledger.StateCertified)
	for _, p := range must(c.stores[0].Cases(c.id(), ident.CID{}, 0)) {
		if k := must(ledger.ParseCase(p)); k.Asked().CID() == c.first && !strings.Contains(k.Why, "has accepted an undo") {
			t.Errorf("the case says: %s", k.Why)
		}
	}
	mustNot(t, c.stores[0].Close())
	c.stores[0] = open(t, c.config(0))
	var words []ident.Signed
	for _, s := range c.stores[:3] {
		words = append(words, must(s.Undo(c.id(), c.undo())))
	}
	cert, _, err := ledger.NewUndoCertificate(c.release, words, c.vault.Charter)
	mustNot(t, err)
	for _, s := range c.stores {
		mustNot(t, s.Undone(c.id(), cert))
		if open := must(s.Undoing(c.id())); len(open) != 0 {
			t.Errorf("%d undos are open after the certificate", len(open))
		}
	}
	c.wantState(c.first, ledger.StateUndone)
	c.court.release(c.second, c.free(0, c.second)...)
	for i := range c.stores {
		if st := c.states(i, c.common())[0]; st != ledger.SegmentCertified {
			t.Errorf("member %d: segment in state %d", i, st)
		}
	}
	c.add("needs the first one's again", 1, 0, 1)
}

// What a member has counted on it does not take back, also if its clock is set back by
// a few minutes, which is no doubt.
func TestCountedOn(t *testing.T) {
	for name, count := range map[string]func(c *shared){
		"consent":  func(c *shared) { must(c.consent(0, c.vault.Release(c.second, c.common()))) },
		"standing": func(c *shared) { c.standing(0, c.release) },
	} {
		c := newShared(t)
		c.askSecond()
		c.wait(-time.Minute)
		if _, err := c.stores[1].Undo(c.id(), c.undo()); err != nil {
			t.Fatalf("%s: a member that has counted on nothing: %v", name, err)
		}
		c.wait(time.Minute)
		count(c)
		c.wait(-time.Minute)
		if _, err := c.stores[0].Undo(c.id(), c.undo()); !errors.Is(err, ledger.ErrTooLate) {
			t.Errorf("%s: %v, want too late", name, err)
		}
	}
}

// Words that can never become a certificate hold nothing back for ever: when enough members
// are past the time, the release is for good.
func TestHopelessUndoIsSettled(t *testing.T) {
	c := newShared(t)
	must(c.stores[0].Undo(c.id(), c.undo()))
	c.askSecond()
	if open := must(c.stores[0].Undoing(c.id())); len(open) != 1 || open[0].Release != c.release || open[0].Undo.CID() != c.undo().CID() {
		t.Fatalf("open undos: %v", open)
	}
	nonce := [16]byte{3}
	var answers []ident.Signed
	for _, s := range c.stores[1:3] {
		answers = append(answers, must(s.Standing(c.id(), nonce, []ident.CID{c.release})))
	}
	settle := func(nonce [16]byte) error {
		return c.stores[0].SettleUndoing(c.id(), c.release, nonce, append(answers, answers[0]))
	}
	wantErr(t, settle(nonce), ledger.ErrNoQuorum)
	answers = append(answers, must(c.stores[3].Standing(c.id(), nonce, []ident.CID{c.release})))
	wantErr(t, settle([16]byte{4}), ledger.ErrNoQuorum)
	mustNot(t, settle(nonce))
	if !slices.Contains(c.free(0, c.second), c.common()) {
		t.Error("the segment is still held back")
	}
	if got := c.standing(0, c.release).State; got != ledger.ReleaseCertified {
		t.Errorf("the member says %d of the release", got)
	}
	_, err := c.stores[0].Undo(c.id(), c.undo())
	wantErr(t, err, ledger.ErrTooLate)
}

// Members ask each other for their words. One that has the certificate gives its word again,
// and has nothing to carry on.
func TestUndoneIsNotCarriedOn(t *testing.T) {
	c := newShared(t)
	for _, s := range c.stores[:3] {
		must(s.Undo(c.id(), c.undo()))
	}
	cert, _, err := ledger.NewUndoCertificate(c.release, c.vault.Undone(c.release, 3), c.vault.Charter)
	mustNot(t, err)
	for i, s := range c.stores {
		mustNot(t, s.Undone(c.id(), cert))
		must(s.Undo(c.id(), c.undo()))
		if open := must(s.Undoing(c.id())); len(open) > 0 {
			t.Errorf("member %d carries on %v", i, open)
		}
	}
}

// An undo certificate of an earlier charter was signed by members who may not vote any
// more: it counts only where what it brings back is whole.
func TestUndoOfAnEarlierCharter(t *testing.T) {
	for _, taken := range []bool{false, true} {
		c := newShared(t)
		cert, _, err := ledger.NewUndoCertificate(c.release, c.vault.Undone(c.release, 3), c.vault.Charter)
		mustNot(t, err)
		link := c.vault.Succeed(c.owner, c.vault.Next(nil), false, c.lane)
		for _, s := range c.stores {
			mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, link))
		}
		c.askSecond()
		want := error(nil)
		if taken {
			want = ledger.ErrTooLate
			c.court.release(c.second, c.common())
		}
		for i, s := range c.stores {
			if err := s.Undone(c.id(), cert); !errors.Is(err, want) {
				t.Errorf("released meanwhile: %v, member %d: %v", taken, i, err)
			}
		}
	}
}

// Two members and a liar give their words in the last minutes, and the liar keeps the certificate
// back. When somebody else is in the place of one of the two, enough members tell holders that
// the release is for good, and its shards are erased: the certificate comes too late for them.
func TestUndoThatWasKeptBack(t *testing.T) {
	c := newShared(t)
	cert, _, err := ledger.NewUndoCertificate(c.release, c.vault.Undone(c.release, 3), c.vault.Charter)
	mustNot(t, err)
	link := c.vault.Succeed(c.owner, c.vault.Next(nil), false, c.lane)
	for _, s := range c.stores {
		mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, link))
	}
	c.wait(7 * day)
	for i, s := range c.stores {
		want := error(nil)
		if i > 0 {
			want = ledger.ErrTooLate
			c.standing(i, c.release) // as holders ask before they erase
		}
		if err := s.Undone(c.id(), cert); !errors.Is(err, want) {
			t.Errorf("member %d: %v, want %v", i, err, want)
		}
	}
}

// Consents to another release of the same snapshot, which never was certified, do not stand
// in the way of an undo: if they ever are one, the snapshot is forgotten by it.
func TestUndoBesideHalfARelease(t *testing.T) {
	c := newShared(t)
	both := c.ask(ledger.RequestRelease, c.one, c.two)
	c.opine(ledger.Approve, both, 0, 1)
	for i := range c.stores[:2] {
		must(c.consent(i, c.vault.Release(both, c.common())))
	}
	for i, s := range c.stores {
		if _, err := s.Undo(c.id(), c.undo()); err != nil {
			t.Errorf("member %d: %v", i, err)
		}
	}
}
