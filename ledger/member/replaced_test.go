package member_test

import (
	"errors"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// rivals has two entries certified at one height of a lane, and makes the first the head of some members.
// It returns the first, and the link of the one that replaces it.
func (w *world) rivals(lane *ledgertest.Lane, members ...int) (ledgertest.Step, ledger.Link) {
	first, other := lane.Snapshot("first", 2), lane.Snapshot("other", 1)
	cert := w.voted(first, 0, 1, 2)
	later := w.again(lane, other, 1, w.reports(lane, other, 1, 0, 1, 2, 3), 0, 1, 2, 3)
	for _, i := range members {
		w.adopt(i, ledger.Link{V: 1, Entry: first.Signed, Body: first.Body, Cert: cert})
	}
	return first, ledger.Link{V: 1, Entry: other.Signed, Body: other.Body, Cert: later}
}

// A withheld certificate replaces a start between the votes for a successor and its coming into force.
// Members that lacked the start would sign no heads, and nothing could be restored.
func TestReplacedStartComesBack(t *testing.T) {
	for _, settled := range []bool{false, true} {
		w := newWorld(t, 4)
		lane := w.device("thief")
		start, rival := w.rivals(lane, 0, 1, 2, 3)
		next := w.renewal(0, 1, 2, 3)
		final := w.certified(w.candidate(next, false, 0, 1, 2, 3), 0, 1, 2, 3)
		for i := range w.stores {
			if settled {
				mustNot(t, w.stores[i].Settle())
			}
			w.adopt(i, rival)
		}
		w.reopen(0)
		for i := range w.stores {
			w.adopt(i, final)
			mustNot(t, w.stores[i].Settle())
		}
		w.reopen(1)
		w.vault.Charter = must(ledger.VerifyNextCharter(next, w.vault.Charter))
		for i, s := range w.stores {
			if h := w.heads(i).Lane(lane.Key.Public()); h.Entry != start.Entry.CID() {
				t.Errorf("member %d: head %+v", i, h)
			}
			if got := w.states(i, namesOf(start)...); got[0] != ledger.SegmentCertified {
				t.Errorf("member %d: segments of the start are %v", i, got)
			}
			_, err := s.Body(w.id(), start.Entry.Body)
			mustNot(t, err)
		}
		lane.Advance(start)
		w.run(lane, lane.Snapshot("next", 1))
		w.agrees()
	}
}

// The same before the acks: the owner's lane is bound to the successor, and has no other way on.
func TestReplacedStartBlocksNoSuccessor(t *testing.T) {
	w := newWorld(t, 4)
	lane := w.device("thief")
	start, rival := w.rivals(lane, 0, 1, 2)
	next := w.renewal(0, 1, 2, 3)
	entry := w.candidate(next, false, 0, 1, 2)
	link := ledger.Link{V: 1, Entry: entry.Signed, Body: entry.Body, Cert: w.voted(entry, 0, 1, 2)}
	w.reports(w.owner, entry, 1, 0, 1, 2, 3)
	for i := range w.stores {
		w.adopt(i, link)
		w.adopt(i, rival)
	}

	link.Cert = w.again(w.owner, entry, 2, w.reports(w.owner, entry, 2, 1, 2, 3), 1, 2, 3)
	link.Acks = w.certify(link.Cert, 1, 2, 3)
	w.adopt(1, link)
	w.vault.Charter = must(ledger.VerifyNextCharter(next, w.vault.Charter))
	if h := w.heads(1).Lane(lane.Key.Public()); h.Entry != start.Entry.CID() {
		t.Errorf("head %+v", h)
	}
}

// A certified entry shows which one below it is final. That replaces a head of a higher attempt, is
// not replaced again, and stays in a rebuild.
func TestFollowedEntryOutranksItsRival(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	lane := w.device("device")
	rival, final := w.vault.LinkOf(lane.Snapshot("rival", 1), 1, 1, 2, 3), lane.Snapshot("final", 2)
	lane.Advance(final)
	later := lane.Snapshot("later", 1)
	below, above := w.vault.LinkOf(final, 0, 1, 2, 3), w.vault.LinkOf(later, 0, 1, 2, 3)
	for i, step := range []struct {
		link ledger.Link
		want error
	}{{rival, nil}, {below, ledger.ErrStale}, {above, ledger.ErrFork}, {below, nil}, {rival, ledger.ErrStale}, {above, nil}} {
		if err := w.stores[0].Adopt(w.vault.ID(), ident.PublicKey{}, step.link); !errors.Is(err, step.want) {
			t.Fatalf("step %d: %v, want %v", i, err, step.want)
		}
	}
	mustNot(t, w.stores[0].Close())
	must(member.Rebuild(config(w.dirs[0], w.vault, 0)))
	w.stores[0] = open(t, config(w.dirs[0], w.vault, 0))
	heads := must(w.stores[0].LaneHeads(w.vault.ID()))
	if !slices.ContainsFunc(heads, func(h ledger.LaneHead) bool { return h.Entry == later.Entry.CID() }) {
		t.Errorf("heads after a rebuild: %+v", heads)
	}
}

// A rescue follows an entry whose rival of a higher attempt only a liar knows. The liar gives that rival to
// the members that have lost their votes. They take the lane all the same, also in a rebuild, and vote again.
func TestRescueOutranksTheRivalBelow(t *testing.T) {
	t.Parallel()
	g := newGuarded(t)
	other, kept := g.owner.Revoke(ledgertest.Key("one").Public()), g.owner.Revoke(ledgertest.Key("another").Public())
	rival, below := g.vault.LinkOf(other, 1, 1, 2, 3), g.vault.LinkOf(kept, 0, 0, 1, 2)
	g.loseVotesLater(2)
	g.loseVotesLater(3)
	for i := range 2 { // the liar, 1, plays a member that never heard of the rival
		must(g.propose(i, kept))
		g.adopt(i, below)
	}
	g.owner.Advance(kept)
	next := g.renewal(0, 1, 2, 3)
	request := g.vault.AskRescue(next, g.lossesOf(2, 3))
	g.asked(request, next, 0, 1)
	g.opineAt("Ann", request.CID(), 0, 1)
	g.opineAt("Bob", request.CID(), 0, 1)
	g.after = g.vault.Charter.RescueWait()
	s := g.rescueStep(request, next, []string{"Ann", "Bob"}, 0, 1)
	link := g.rescued(s, 0, 1)
	g.adopt(2, rival)
	g.adopt(3, rival)
	for i, store := range g.stores {
		if err := store.Adopt(g.id(), ident.PublicKey{}, link); err != nil && !errors.Is(err, ledger.ErrFork) {
			t.Fatal(err)
		}
		g.adopt(i, below)
		g.adopt(i, link)
	}
	g.owner.Advance(s)
	g.vault.Charter = must(ledger.VerifyNextCharter(next, g.vault.Charter))
	g.device("enrolled afterwards")

	g.loseVotesLater(3)
	heads := must(g.stores[3].LaneHeads(g.id()))
	if !slices.ContainsFunc(heads, func(h ledger.LaneHead) bool { return h.Height > s.Entry.Height }) {
		t.Errorf("heads after a rebuild: %+v", heads)
	}
}
