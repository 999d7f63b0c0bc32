package member_test

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// Members keep the certificate of an entry that lost its place to a final one. A liar's freeze names that
// entry in a way that would outrank the final one, and the owner's key proposes it.
func TestKeptRivalOmitsNoFinalEntry(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	lane := w.device("thief")
	lost, final := lane.Snapshot("lost", 1), lane.Snapshot("final", 1)
	link := ledger.Link{V: 1, Entry: lost.Signed, Body: lost.Body, Cert: w.voted(lost, 0, 1, 2)}
	w.certify(w.again(lane, final, 1, w.reports(lane, final, 1, 0, 1, 2, 3), 0, 1, 2, 3), 0, 1, 2, 3)
	other := w.device("other")
	w.run(other, other.Snapshot("other", 1))
	next := w.renewal(0, 1, 2, 3)
	for i, s := range w.stores {
		w.freeze(i, next)
		wantErr(t, s.Adopt(w.id(), ident.PublicKey{}, link), ledger.ErrStale)
		if must(s.Entry(w.id(), lost.Entry.CID())).Cert.IsZero() {
			t.Errorf("member %d has not kept the certificate", i)
		}
	}
	w.agrees()
	for _, claim := range []ledger.LaneStart{
		{Lane: lane.Key.Public(), Height: 1, Attempt: 2},
		{Lane: lane.Key.Public(), Height: 2},
		{Lane: w.vault.Members[0].Node.Public(), Height: 1},
	} {
		claim.Entry = lost.Entry.CID()
		f := must(ledger.VerifyFreeze(w.freeze(2, next), w.vault.Charter))
		f.Lanes = ledger.Starts([]ledger.Freeze{f, {Lanes: []ledger.LaneStart{claim}}})
		b := ledger.CharterBody{Charter: next}
		b.Freezes = append(b.Freezes, w.freeze(0, next), w.freeze(1, next), must(ledger.SignFreeze(w.vault.Members[2].Vote, f)))
		_, err := w.propose(3, w.owner.Succession(b))
		wantErr(t, err, ledger.ErrBehind)
	}
}

// The owner's machine supplies a start of its own lane. A frozen member does not let it replace the head,
// but votes, and goes on from that start.
func TestStartFromItsOwnDeviceCounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	lane := w.device("machine")
	_, start := w.rivals(lane, 0, 1, 2, 3)
	w.adopt(0, start)
	next := w.renewal(0, 1, 2, 3)
	entry := w.candidate(next, false, 0, 1, 2)
	for _, s := range w.stores[1:3] {
		wantErr(t, s.Adopt(w.id(), lane.Key.Public(), start), ledger.ErrFrozen)
	}
	w.adopt(1, w.certified(entry, 0, 1, 2))
	w.vault.Charter = must(ledger.VerifyNextCharter(next, w.vault.Charter))
	if h := w.heads(1).Lane(lane.Key.Public()); h.Entry != start.Entry.CID() {
		t.Errorf("head %+v", h)
	}
}

// Two rivals are certified. One voter holds the later one, and the other gets it only after its freeze.
func TestRescueGoesBackOnNoHead(t *testing.T) {
	t.Parallel()
	g := newGuarded(t)
	lane := g.device("device")
	first, later := g.rivals(lane, 0, 1)
	earlier := must(g.stores[0].Entry(g.id(), first.Entry.CID()))
	earlier.Body = first.Body
	g.adopt(0, later)
	g.loseVotesLater(2)
	g.loseVotesLater(3)
	next := g.renewal(0, 1, 2, 3)
	request := g.vault.AskRescue(next, g.lossesOf(2, 3))
	g.asked(request, next, 0, 1)
	g.opineAt("Ann", request.CID(), 0, 1)
	g.opineAt("Bob", request.CID(), 0, 1)
	g.after = g.vault.Charter.RescueWait()
	both := []string{"Ann", "Bob"}
	b := ledger.RescueBody{}
	mustNot(t, wire.Decode(g.rescueStep(request, next, both, 0, 1).Body, &b))
	wantErr(t, g.stores[0].Adopt(g.id(), ident.PublicKey{}, earlier), ledger.ErrStale)

	// Freezes that name only the earlier one, which both voters have.
	for i, signed := range b.Freezes {
		f := must(ledger.VerifyFreeze(signed, g.vault.Charter))
		f.Lanes = must(ledger.VerifyFreeze(g.freeze(1, next), g.vault.Charter)).Lanes
		b.Freezes[i] = must(ledger.SignFreeze(g.vault.Members[i].Vote, f))
	}
	g.wantNoVote(g.owner.Rescue(b), ledger.ErrBehind, 0)

	g.reopenLater(1)
	wantErr(t, g.stores[1].Adopt(g.id(), ident.PublicKey{}, later), ledger.ErrFrozen)
	named := must(ledger.VerifyFreeze(g.freeze(1, next), g.vault.Charter)).Lanes
	if !slices.Contains(named, ledger.LaneStart{Lane: lane.Key.Public(), Height: 1, Entry: later.Entry.CID(), Attempt: 1}) {
		t.Errorf("the next freeze names %+v", named)
	}
	g.adopt(1, g.rescued(g.rescueStep(request, next, both, 0, 1), 0, 1))
	g.vault.Charter = must(ledger.VerifyNextCharter(next, g.vault.Charter))
	if h := g.heads(1).Lane(lane.Key.Public()); h.Entry != later.Entry.CID() {
		t.Errorf("head %+v", h)
	}
}

// An ordinary request for the successor of a rescue has passed too. The heads are pinned all the same.
func TestOrdinaryRequestUnpinsNoRescue(t *testing.T) {
	t.Parallel()
	g := newGuarded(t)
	_, later := g.rivals(g.device("device"), 0, 1)
	next := g.renewal(0, 1, 2, 3)
	rescue := g.vault.AskRescue(next, g.vault.Losses(ledgertest.Start(), next, 2, 3))
	g.asked(rescue, next, 0, 1, 2, 3)
	for _, request := range []ident.CID{rescue.CID(), g.ask(next)} {
		g.opine("Ann", ledger.Approve, request)
		g.opine("Bob", ledger.Approve, request)
	}
	g.after = g.vault.Charter.RescueWait()
	g.freeze(0, next)
	wantErr(t, g.stores[0].Adopt(g.id(), ident.PublicKey{}, later), ledger.ErrFrozen)
}
