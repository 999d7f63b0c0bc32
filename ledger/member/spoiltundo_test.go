package member_test

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// refuseUndo has all members refuse to sign an undo in time, and checks that none lets holders erase afterwards.
func (c *court) refuseUndo(release ident.CID) {
	c.t.Helper()
	for _, s := range c.stores {
		_, err := s.Undo(c.id(), c.vault.Undo(ledgertest.GuardianKey(2), release))
		wantErr(c.t, err, ledger.ErrTooLate)
	}
	c.wait(8 * day)
	for i := range c.stores {
		c.restart(i)
		if st := c.standing(i, release); st.State != ledger.ReleaseUndone {
			c.t.Fatalf("member %d reports state %d: holders erase although the undo came in time", i, st.State)
		}
	}
}

// undoBy returns the certificate of some members' words.
func (c *court) undoBy(release ident.CID, members ...int) []byte {
	c.t.Helper()
	var words []ident.Signed
	for _, i := range members {
		words = append(words, must(c.stores[i].Undo(c.id(), c.vault.Undo(ledgertest.GuardianKey(2), release))))
	}
	cert, _, err := ledger.NewUndoCertificate(release, words, c.vault.Charter)
	mustNot(c.t, err)
	return cert
}

// A thief gets each member's consent for another segment, and has the other three certify a snapshot that
// needs it. No member can then sign the undo of a request that names those snapshots among others.
func TestLoneConsentsOutlastNoUndo(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	bait := c.add("bait", 4)
	passed := c.ask(ledger.RequestRelease, bait)
	c.opine(ledger.Approve, passed, 0, 1)
	targets := []ledgertest.Step{c.add("valuable", 1)}
	for i, s := range c.stores {
		must(c.consent(i, c.vault.Release(passed, bait.Segments()[i])))
		decoy := c.snapshot(c.lane, "decoy"+string(rune('a'+i)), 1, int64(i))
		cert := c.run(c.lane, decoy, (i+1)%4, (i+2)%4, (i+3)%4)
		mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, ledger.Link{V: 1, Entry: decoy.Signed, Cert: cert, Body: decoy.Body}))
		targets = append(targets, decoy)
	}
	request := c.ask(ledger.RequestRelease, targets...)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.release(request, targets[0].Segments()...)
	c.refuseUndo(release)

	c.renew()
	cert := c.undoBy(release, 0, 1, 2)
	for _, s := range c.stores {
		mustNot(t, s.Undone(c.id(), cert))
	}
	c.add("needs it again", 1, 4)
}

// Two requests delete one snapshot, and their certificates reach members 0 and 1 in opposite order. For a minute
// each counts on one and still undoes the other, so with a liar the snapshot returns without a segment.
// That must not cost the snapshots which are later deleted with it their shards.
func TestIncompleteTargetOutlastsNoUndo(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	broken, sharing, valuable := c.add("broken", 1), c.add("sharing", 1, 0), c.add("valuable", 1)
	var requests, releases []ident.CID
	var certs [][]byte
	for _, targets := range [][]ledgertest.Step{{broken}, {broken}, {sharing}} {
		requests = append(requests, c.ask(ledger.RequestRelease, targets...))
		c.opine(ledger.Approve, requests[len(requests)-1], 0, 1)
		c.wait(time.Second)
	}
	for i := range 2 {
		release := c.vault.Release(requests[i])
		releases, certs = append(releases, ident.SumDagCBOR(release)), append(certs, c.certify(release, 0, 1, 2))
		mustNot(t, c.stores[i].Release(c.id(), certs[i]))
	}
	c.wait(time.Minute)
	c.tell(certs[0])
	c.tell(certs[1])
	c.wait(7*day - time.Second)
	taking := c.vault.Release(requests[2], broken.Segments()...)
	liar := c.vault.Consents(taking, 4)[3]
	cert, _, err := ledger.NewReleaseCertificate(taking, []ident.Signed{must(c.consent(0, taking)), must(c.consent(1, taking)), liar}, c.vault.Charter)
	mustNot(t, err)
	for _, undo := range [][]byte{c.undoBy(releases[0], 1, 2, 3), c.undoBy(releases[1], 0, 2, 3)} {
		for _, s := range c.stores {
			mustNot(t, s.Undone(c.id(), undo))
		}
	}
	c.tell(cert)

	request := c.ask(ledger.RequestRelease, broken, valuable)
	c.opine(ledger.Approve, request, 0, 1)
	c.refuseUndo(c.release(request, valuable.Segments()...))
}
