package member_test

import (
	"testing"

	"holdfast/ledger"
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
		wantErr(t, s.Adopt(w.id(), link), ledger.ErrStale)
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
		wantErr(t, s.AdoptFrom(w.id(), lane.Key.Public(), start), ledger.ErrFrozen)
	}
	w.adopt(1, w.certified(entry, 0, 1, 2))
	w.vault.Charter = must(ledger.VerifyNextCharter(next, w.vault.Charter))
	if h := w.heads(1).Lane(lane.Key.Public()); h.Entry != start.Entry.CID() {
		t.Errorf("head %+v", h)
	}
}
