package member_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// copied returns a lane's next entry with the segments of another lane's. Holders sign for those
// shards that they did not get from the other device.
func copied(l *ledgertest.Lane, of ledgertest.Step) ledgertest.Step {
	c := l.Commit("copy", len(namesOf(of)))
	c.Body.Segments = must(ledger.ParseSnapshotBody(of.Body)).Segments
	for _, s := range c.Body.Segments {
		for i, holder := range s.Placement {
			s.Placement[i] = (holder + 1) % byte(len(c.Holders))
		}
	}
	c.Promise(l)
	return l.Finish(c)
}

// A stolen device shows member 2 a void head that has the segment of another device's commit. If that
// member forgot whose segment it is, a liar (3) and member 1, which has missed the commit, could give it
// to the thief, and it would be released with the thief's snapshot.
func TestVoidHeadTakesNoSegment(t *testing.T) {
	t.Parallel()
	for _, when := range []string{"before the vote", "after the vote"} {
		t.Run(when, func(t *testing.T) {
			c := newCourt(t, atOnce)
			thief, mine := c.device("thief"), c.lane.Snapshot("mine", 1)
			segment := namesOf(mine)[0]
			link := func(s ledgertest.Step, cert []byte) ledger.Link {
				return ledger.Link{V: 1, Entry: s.Signed, Body: s.Body, Cert: cert}
			}

			first, other := copied(thief, mine), thief.Snapshot("other", 1)
			void := link(first, c.voted(first, 0, 1, 3))
			rival := link(other, c.again(thief, other, 1, c.reports(thief, other, 1, 0, 1, 3), 0, 1, 3))
			acks := c.world.certify(rival.Cert, 0, 1, 3)
			thief.Advance(other)
			next := thief.Snapshot("above", 1)
			next.Proposal = thief.Above(next, acks...)
			above := link(next, c.run(thief, next, 0, 1, 3))

			var honest ledger.Link
			if when == "before the vote" {
				mustNot(t, c.stores[2].Adopt(c.id(), ident.PublicKey{}, void))
				honest = link(mine, c.run(c.lane, mine, 0, 1, 3))
				mustNot(t, c.stores[2].Adopt(c.id(), ident.PublicKey{}, honest))
			} else {
				honest = link(mine, c.voted(mine, 0, 2, 3))
				mustNot(t, c.stores[2].Adopt(c.id(), ident.PublicKey{}, void))
				c.world.certify(honest.Cert, 0, 2, 3)
			}
			mustNot(t, c.stores[2].Adopt(c.id(), ident.PublicKey{}, rival))
			mustNot(t, c.stores[2].Adopt(c.id(), ident.PublicKey{}, above))

			if in := must(c.stores[2].Introduced(c.id(), segment)); in.State != ledger.SegmentCertified || in.Entry != mine.Entry.CID() {
				t.Errorf("state %d, introduced by %s", in.State, in.Entry)
			}
			if _, ok := must(c.stores[2].Custody(c.id())).Find(segment); !ok {
				t.Error("nobody holds the segment")
			}
			stolen := copied(thief, mine)
			vote, err := c.propose(2, stolen)
			if err != nil || when == "before the vote" {
				wantErr(t, err, ledger.ErrIntroduced)
				return
			}

			lie := must(ledger.SignVote(c.vault.Members[3].Vote, ledger.Vote{
				Place: stolen.Propose().Place, Entry: stolen.Entry.CID(), Operator: c.vault.Members[3].Operator.Public(), Clock: ledger.Millis(c.now()),
			}))
			cert := must(ledger.NewCertificate([]ident.Signed{must(c.propose(1, stolen)), vote, lie}, c.vault.Charter))
			for i := range 3 {
				mustNot(t, c.stores[i].Adopt(c.id(), ident.PublicKey{}, link(stolen, cert)))
				mustNot(t, c.stores[i].Adopt(c.id(), ident.PublicKey{}, honest))
			}
			request := c.ask(ledger.RequestRelease, stolen)
			c.opine(ledger.Approve, request, 0, 1)
			c.wait(day)
			release := c.vault.Release(request, segment)
			_, one := c.consent(1, release)
			_, two := c.consent(2, release)
			t.Errorf("the segment is certified twice; refusals of its release: %v, %v", one, two)
		})
	}
}

// A stolen device locks the segment of another device's commit at member 0. A liar (3) helps to certify the
// commit, has the writer open one more attempt while member 0 is away, and falls silent. The lane is now
// bound to that entry, and goes on only with the vote of member 0.
func TestForeignLockBlocksNoBoundEntry(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	thief, mine := c.device("thief"), c.lane.Snapshot("mine", 1)
	stolen := copied(thief, mine)
	must(c.propose(0, stolen))
	_, err := c.propose(0, mine)
	wantErr(t, err, ledger.ErrIntroduced)

	cert := c.again(c.lane, mine, 1, c.reports(c.lane, mine, 1, 1, 2, 3), 1, 2, 3)
	c.world.certify(cert, 1, 2)
	reports := c.reports(c.lane, mine, 2, 1, 2, 3)
	mustNot(t, c.stores[0].Adopt(c.id(), ident.PublicKey{}, ledger.Link{V: 1, Entry: mine.Signed, Body: mine.Body, Cert: cert}))
	_, err = c.stores[1].Certify(c.id(), cert)
	wantErr(t, err, ledger.ErrAttempt)

	acks := c.world.certify(c.again(c.lane, mine, 2, reports, 0, 1, 2), 0, 1, 2)
	c.lane.Advance(mine)
	next := c.lane.Snapshot("next", 1)
	next.Proposal = c.lane.Above(next, acks...)
	c.run(c.lane, next, 0, 1, 2)

	// A later attempt alone exempts nothing.
	proposal := thief.Again(stolen, 1, c.reports(thief, stolen, 1, 0, 1, 3)...)
	for i := range 3 {
		_, err := c.stores[i].Propose(c.id(), proposal, stolen.Signed, stolen.Body)
		wantErr(t, err, ledger.ErrIntroduced)
	}
}
