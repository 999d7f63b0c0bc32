package member_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// The owner's key proposes padded successors at one attempt after another.
func TestOwnerDraftsAreEvicted(t *testing.T) {
	t.Parallel()
	const limit = 600 << 10
	w := newNarrow(t, func(c *member.Config) { c.MaxDrafts = limit })
	next := w.vault.Next(nil)
	freezes := []ident.Signed{w.freeze(0, next), w.freeze(1, next), w.freeze(2, next)}
	var fields map[string]cbor.RawMessage
	mustNot(t, cbor.Unmarshal(next.Object, &fields))
	fields["pad"] = must(cbor.Marshal(make([]byte, limit/2)))
	large := w.vault.Owner.Sign(ledger.LabelCharter, w.id(), must(wire.Encode(fields)))
	var withheld ledger.Link
	for attempt := int64(1); attempt <= 4; attempt++ {
		body := must(wire.Encode(map[string]any{"v": 1, "charter": large, "freezes": freezes, "pad": attempt}))
		s := w.owner.Sign(w.owner.Draft(ledger.KindCharter, body), body)
		cert := w.again(w.owner, s, attempt, w.reports(w.owner, s, attempt, 0, 1, 2), 0, 1, 2)
		if attempt == 1 {
			withheld = ledger.Link{V: 1, Entry: s.Signed, Body: body, Cert: cert}
		}
	}
	if files := must(os.ReadDir(filepath.Join(w.dirs[0], w.id().Hex(), "entry"))); len(files) != 1 {
		t.Errorf("%d files of drafts", len(files))
	}
	s := w.candidate(next, false, 0, 1, 2)
	reports := w.reports(w.owner, s, 5, 0, 1, 2)
	w.adopt(0, withheld) // its vote for the evicted draft is still known
	cert := w.again(w.owner, s, 5, reports, 0, 1, 2)
	w.adopt(0, ledger.Link{V: 1, Entry: s.Signed, Body: s.Body, Cert: cert, Acks: w.certify(cert, 0, 1, 2)})
}

// The entry that takes the last place can be decided again, or no revocation could follow it.
func TestBoundEntryNeedsNoRoom(t *testing.T) {
	t.Parallel()
	w := newNarrow(t, func(c *member.Config) { c.MaxEntries = 1 })
	s := w.owner.Enrol(w.vault.Grant(ledgertest.Key("last"), ledger.Append))
	w.run(w.owner, s)
	w.again(w.owner, s, 1, w.reports(w.owner, s, 1, 0, 1, 2), 0, 1, 2)
}

// A member that is full of a device's drafts may be needed for an entry that the others have certified.
func TestBoundEntryNeedsNoRoomAmongDrafts(t *testing.T) {
	t.Parallel()
	w := newNarrow(t, func(c *member.Config) { c.MaxDrafts = 1 << 20 })
	d := w.device("device")
	must(w.propose(0, large(d, "0")))
	for attempt := int64(1); attempt < 3; attempt++ {
		s := large(d, fmt.Sprint(attempt))
		must(w.stores[0].Propose(w.id(), d.Again(s, attempt, w.reports(d, s, attempt, 0, 1, 2)...), s.Signed, s.Body))
	}
	s := large(d, "certified")
	reports := w.reports(d, s, 3, 0, 1, 2)
	_, err := w.stores[0].Propose(w.id(), d.Again(s, 3, reports...), s.Signed, s.Body)
	wantErr(t, err, member.ErrFull)
	w.adopt(1, ledger.Link{V: 1, Entry: s.Signed, Body: s.Body, Cert: w.again(d, s, 3, reports, 1, 2, 3)})
	w.again(d, s, 4, w.reports(d, s, 4, 0, 1, 2), 0, 1, 2)
}

// Drafts repeat the body of an entry, before and after it is certified, and are dropped.
func TestDraftTakesNoCertifiedBodyAlong(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	s := w.owner.Enrol(w.vault.Grant(ledgertest.Key("device"), ledger.Append))
	twin := func() ledgertest.Step {
		e := w.owner.Draft(ledger.KindEnrol, s.Body)
		e.Clock++
		return w.owner.Sign(e, s.Body)
	}
	w.votes(s, 0, 1, 2)
	w.again(w.owner, twin(), 1, w.reports(w.owner, s, 1, 0, 1, 2), 0, 1, 2)
	acks := w.certify(w.again(w.owner, s, 2, w.reports(w.owner, s, 2, 0, 1, 2), 0, 1, 2), 0, 1, 2)
	w.owner.Advance(s)
	above := twin()
	must(w.stores[0].Propose(w.id(), w.owner.Above(above, acks...), above.Signed, above.Body))
	link := w.vault.Succeed(w.owner, w.vault.Next(nil), false)
	for i := range 2 {
		w.adopt(i, link)
		if body, err := w.stores[i].Body(w.id(), s.Entry.Body); err != nil || !bytes.Equal(body, s.Body) {
			t.Errorf("member %d: %v", i, err)
		}
	}
}

// Devices that were revoked without an entry still have lanes until the next charter.
func TestLanesWithoutEntriesAreBounded(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	c := newCourt(t)
	lanes := make([]ident.PublicKey, ledger.MaxListedLanes)
	for i := range lanes {
		lanes[i] = ledgertest.Key(fmt.Sprint(i)).Public()
	}
	member.PromiseIn(t, c.stores[0], c.id(), lanes[:ledger.MaxLanes-1])
	s := c.snapshot(c.lane, "first", 1)
	_, err := c.propose(0, s)
	wantErr(t, err, member.ErrFull)
	_, err = c.stores[0].Report(c.id(), c.lane.Ask(s, 1))
	wantErr(t, err, member.ErrFull)

	member.PromiseIn(t, c.stores[1], c.id(), lanes)
	if h := c.heads(1); h.Lane(c.owner.Key.Public()).Height != 1 {
		t.Error("the heads lack the owner's lane")
	}
	c.renew()
	c.add("first", 1)
}

func TestOldRequestsLeaveRoom(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	one := c.add("one", 1)
	request := func(i int) ident.Signed {
		r := c.vault.DraftRequest(ledger.RequestRelease, one.Entry.CID())
		r.Reason, r.Clock = fmt.Sprint(i), ledger.Millis(c.now())
		return must(ledger.SignRequest(c.vault.Owner, r))
	}
	var all []ident.Signed
	for i := range 1024 {
		all = append(all, request(i))
	}
	member.PutRequests(t, c.stores[0], c.id(), ledger.Millis(c.now()), all...)
	c.wait(ledger.RequestKept)
	wantErr(t, c.stores[0].Request(c.id(), request(0), ident.Signed{}), member.ErrFull)
	c.wait(day)
	mustNot(t, c.stores[0].Request(c.id(), request(0), ident.Signed{}))
}
