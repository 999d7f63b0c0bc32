package catchup

import (
	"context"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// speaker is a member of whom only the words about one undo are heard.
type speaker struct {
	deafPeer
	member ledgertest.Member
	vault  *ledgertest.Vault
	late   bool // its time to take the release back is over
	undone bool // it has taken it back
}

func (s speaker) Undo(_ context.Context, vault ident.CID, undo ident.Signed) (ident.Signed, error) {
	u, err := ledger.VerifyUndo(undo, vault)
	if err != nil || s.late {
		return ident.Signed{}, ledger.ErrTooLate
	}
	return ledger.SignUndone(s.member.Vote, ledger.Undone{Vault: vault, Charter: s.vault.Charter.CID(), Release: u.Release, Operator: s.member.Operator.Public()})
}

func (s speaker) Standing(_ context.Context, vault ident.CID, nonce [16]byte, releases []ident.CID) (ident.Signed, error) {
	st := ledger.ReleaseStanding{Release: releases[0], State: ledger.ReleaseCertified, Until: 1}
	if s.undone {
		st = ledger.ReleaseStanding{Release: releases[0], State: ledger.ReleaseUndone}
	}
	return ledger.SignStanding(s.member.Vote, ledger.Standing{
		Vault: vault, Charter: s.vault.Charter.CID(), Nonce: nonce, Operator: s.member.Operator.Public(), Clock: 2, States: []ledger.ReleaseStanding{st},
	})
}

// newReleased is a member that holds the certificate of a release.
func newReleased(t *testing.T) (*couple, ledger.Release) {
	t.Helper()
	c := newCouple(t)
	v, b := c.Away.Vault, c.Away
	step := c.Lane.Snapshot("one", 1)
	must(t, c.puller.runOnce(t.Context())) // the device
	c.Adopt(b, c.Lane, step)
	request := v.Request(v.Owner, ledger.RequestRelease, step.Entry.CID())
	must(t, b.Ledgers.Request(t.Context(), v.ID(), request, ident.Signed{}))
	court := b.Quorum()
	r := court.ReleaseOf(request.CID(), step.Segments()[0])
	certified, err := ledger.ParseReleased(court.Serves[0])
	must(t, err)
	must(t, b.Ledgers.Release(t.Context(), v.ID(), certified.Cert))
	return c, r
}

// newUndoing is a member that alone has given its word for an undo. Some of the six others
// answer.
func newUndoing(t *testing.T, answer int, late bool) (*couple, ledger.Release) {
	t.Helper()
	c, r := newReleased(t)
	v, b := c.Away.Vault, c.Away
	_, err := b.Ledgers.Undo(t.Context(), r.Vault, v.Undo(v.Owner, r.CID()))
	must(t, err)
	c.wantStanding(r, rUndone)
	b.Clock.Advance(time.Hour)
	c.puller.At = func(node ident.PublicKey) Peer {
		for _, m := range v.Members[:answer] {
			if m.Node.Public() == node {
				return speaker{member: m, vault: v, late: late}
			}
		}
		return deafPeer{}
	}
	return c, r
}

// A client that reaches one member with an undo, and dies, has done enough: that member
// brings it to the others, and certifies it. One that comes too late for them ends, and the
// release is for good again.
func TestUndoIsCarriedOn(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		answer          int
		late            bool
		state           ledger.ReleaseState
		open, certified bool
	}{
		"a quorum gives its word":  {4, false, rUndone, false, true},
		"too few answer":           {3, false, rUndone, true, false},
		"too late for the others":  {5, true, rCertified, false, false},
		"too late for some, maybe": {4, true, rUndone, true, false},
	} {
		c, r := newUndoing(t, row.answer, row.late)
		c.puller.undoAll(t, r.Vault)
		c.wantStanding(r, row.state)
		open, err := c.Away.Stores().Member.Undoing(r.Vault)
		must(t, err)
		served, err := c.Away.Stores().Member.Released(r.Vault, 1, 10)
		must(t, err)
		if len(open) > 0 != row.open || served[0].Undo != nil != row.certified {
			t.Errorf("%s: %d open, certified %v", name, len(open), served[0].Undo != nil)
		}
	}
}

// A withheld release of an undone request gets no undo certificate. Once a quorum reports it as
// undone, its segments are audited and repaired again.
func TestHeldBackReleaseStaysInCustody(t *testing.T) {
	t.Parallel()
	c, first := newReleased(t)
	v, b := c.Away.Vault, c.Away
	second := v.Release(first.Request) // undone; first is the one that was withheld
	cert, made, err := ledger.NewReleaseCertificate(second, v.Consents(second, v.Charter.Quorum()), v.Charter)
	must(t, err)
	id := made.Released().CID()
	undo, _, err := ledger.NewUndoCertificate(id, v.Undone(id, v.Charter.Quorum()), v.Charter)
	must(t, err)
	must(t, b.Ledgers.Release(t.Context(), v.ID(), cert))
	must(t, b.Ledgers.Undone(t.Context(), v.ID(), undo))
	for _, step := range []struct {
		others       int
		undone, want bool
	}{{3, true, false}, {4, true, true}, {0, true, true}, {5, false, false}} {
		c.puller.At = func(node ident.PublicKey) Peer {
			for _, m := range v.Members[:step.others] {
				if m.Node.Public() == node {
					return speaker{member: m, vault: v, undone: step.undone}
				}
			}
			return deafPeer{}
		}
		c.puller.undoAll(t, v.ID())
		m, err := b.Stores().Member.Custody(v.ID())
		must(t, err)
		if _, kept := m.Find(first.Segments[0]); kept != step.want {
			t.Errorf("%+v: in custody: %v", step, kept)
		}
	}
}

// undoAll is the part of a run that is about undos.
func (u *Puller) undoAll(t *testing.T, vault ident.CID) {
	t.Helper()
	charter, err := u.charter(t.Context(), vault)
	must(t, err)
	(&vaultPull{Puller: u, vault: vault}).undos(t.Context(), charter)
}
