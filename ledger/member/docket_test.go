package member_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// A member that was away takes in lanes, releases and cases, and is where the others
// are, however old the request is by then.
func TestCatchUpOfReleases(t *testing.T) {
	for _, late := range []time.Duration{0, 100 * day} {
		c := newCourt(t, atOnce)
		one, two := c.snapshot(c.lane, "one", 2), ledgertest.Step{}
		c.run(c.lane, one, 0, 1, 2)
		two = c.snapshot(c.lane, "two", 1, 1)
		c.run(c.lane, two, 0, 1, 2)
		away := c.stores[3]
		c.stores = c.stores[:3]
		request := c.ask(ledger.RequestRelease, one)
		c.opine(ledger.Approve, request, 0, 1)
		release := c.release(request, one.Segments()[0])
		c.wait(late)
		for height := int64(1); height <= 2; height++ {
			for _, p := range must(c.stores[0].Links(c.id(), c.lane.Key.Public(), height, 1)) {
				l := must(ledger.ParseLink(p))
				whole := must(c.stores[0].Link(c.id(), l.Entry.CID()))
				mustNot(t, away.Adopt(c.id(), ident.PublicKey{}, whole))
			}
		}
		for _, r := range must(c.stores[0].Released(c.id(), 1, 100)) {
			for range 2 {
				mustNot(t, away.Release(c.id(), r.Cert))
			}
		}
		for _, p := range must(c.stores[0].Cases(c.id(), ident.CID{}, 0)) {
			mustNot(t, away.AdoptCase(c.id(), must(ledger.VerifyCase(p, c.id()))))
		}
		c.stores = append(c.stores, away)
		if got := c.state(3, request); got != ledger.StateCertified {
			t.Errorf("%v late: %s", late, got)
		}
		if got := c.standing(3, release).State; got != ledger.ReleaseCertified {
			t.Errorf("%v late: release %d", late, got)
		}
		_, err := c.propose(3, c.snapshot(c.lane, "three", 1, 0))
		wantErr(t, err, ledger.ErrClosing)
		if got := c.free(3, request); len(got) != 0 {
			t.Errorf("%v late: free are %v", late, got)
		}
	}
}

// After the database is lost, requests, opinions and certificates come back from the
// files. Cooling-off begins again, and the key signs nothing more.
func TestRebuildOfReleases(t *testing.T) {
	c := newCourt(t, func(ch *ledger.Charter) { ch.Retention = 0 })
	one, two := c.add("one", 2), c.add("two", 2)
	done, undone := c.ask(ledger.RequestRelease, one), c.ask(ledger.RequestRelease, two)
	for _, r := range []ident.CID{done, undone} {
		c.opine(ledger.Approve, r, 0, 1)
	}
	c.wait(14 * day)
	stands := c.release(done, one.Segments()...)
	back := c.release(undone, two.Segments()...)
	cert := undoing(c, back)
	for _, s := range c.stores {
		mustNot(t, s.Undone(c.id(), cert))
	}
	third := c.ask(ledger.RequestRelease, two)
	c.opine(ledger.Approve, third, 1, 2)
	c.wait(13 * day)
	mustNot(t, c.stores[3].Close())
	mustNot(t, os.Remove(filepath.Join(c.dirs[3], "member.db")))
	found, err := member.Rebuild(c.config(3))
	if err != nil || found.Requests != 3 || found.Releases != 2 || len(found.Skipped) != 0 {
		t.Fatal(found, err)
	}
	c.stores[3] = open(t, c.config(3))
	for request, want := range map[ident.CID]ledger.CaseState{
		done: ledger.StateCertified, undone: ledger.StateUndone, third: ledger.StateCooling,
	} {
		if got := c.state(3, request); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	c.wait(2 * day)
	if got := [2]ledger.CaseState{c.state(0, third), c.state(3, third)}; got != [2]ledger.CaseState{ledger.StatePassed, ledger.StateCooling} {
		t.Errorf("states %v", got)
	}
	list := must(c.stores[3].Released(c.id(), 1, 10))
	if len(list) != 2 || list[0].Undo != nil && list[1].Undo != nil {
		t.Errorf("%d releases", len(list))
	}
	_, err = c.stores[3].Standing(c.id(), [16]byte{1}, []ident.CID{stands})
	wantErr(t, err, member.ErrForgotten)
	_, err = c.consent(3, c.vault.Release(third))
	wantErr(t, err, member.ErrForgotten)
}

// Requests are bounded: the open ones, and those that came to nothing, which are
// remembered for as long as they could come again and not for ever.
func TestRequestsAreBounded(t *testing.T) {
	effort.Slow(t)
	c := newCourt(t)
	one := c.add("one", 1)
	s := c.stores[0]
	ask := func(tag string) (ident.CID, error) {
		r := c.vault.DraftRequest(ledger.RequestRelease, one.Entry.CID())
		r.Reason, r.Clock = tag, ledger.Millis(c.now())
		request := must(ledger.SignRequest(c.vault.Owner, r))
		return request.CID(), s.Request(c.id(), request, ident.Signed{})
	}
	first, err := ask("first")
	mustNot(t, err)
	veto := c.vault.Opinion(ledgertest.GuardianKey(0), ledger.Veto, first)
	mustNot(t, s.Opine(c.id(), ledger.Veto, veto))
	for i := range ledger.MaxOpen {
		_, err := ask(fmt.Sprint(i))
		mustNot(t, err)
	}
	_, err = ask("one too many")
	wantErr(t, err, member.ErrFull)
	files := filepath.Join(c.dirs[0], c.id().Hex(), "request")
	if n := len(must(os.ReadDir(files))); n != ledger.MaxOpen+2 {
		t.Errorf("%d files", n)
	}
	c.wait(ledger.RequestLife + time.Hour)
	_, err = ask("later")
	mustNot(t, err)
	if got := c.state(0, first); got != ledger.StateVetoed {
		t.Errorf("the vetoed one is %s", got)
	}
	c.wait(ledger.RequestLife)
	_, err = ask("much later")
	mustNot(t, err)
	if got := c.state(0, first); got != "unknown" {
		t.Errorf("the vetoed one is %s", got)
	}
	if n := len(must(os.ReadDir(files))); n != 2 {
		t.Errorf("%d files are left", n)
	}
	// What was vetoed cannot come back without its veto.
	r := c.vault.DraftRequest(ledger.RequestRelease, one.Entry.CID())
	r.Reason = "first"
	err = s.Request(c.id(), must(ledger.SignRequest(c.vault.Owner, r)), ident.Signed{})
	wantErr(t, err, ledger.ErrSettled)
}

// Pages of cases follow each other, the newest first.
func TestPagesOfCases(t *testing.T) {
	c := newCourt(t)
	one := c.add("one", 1)
	var want []ident.CID
	for i := range 5 {
		r := c.vault.DraftRequest(ledger.RequestRelease, one.Entry.CID())
		r.Reason = fmt.Sprint(i)
		c.wait(time.Second)
		request := must(ledger.SignRequest(c.vault.Owner, r))
		mustNot(t, c.stores[0].Request(c.id(), request, ident.Signed{}))
		want = append([]ident.CID{request.CID()}, want...)
	}
	var got []ident.CID
	for after := (ident.CID{}); ; after = got[len(got)-1] {
		page := must(c.stores[0].Cases(c.id(), after, 0))
		if len(page) == 0 {
			break
		}
		got = append(got, must(ledger.VerifyCase(page[0], c.id())).Asked().CID())
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v, want %v", got, want)
	}
}

// Whoever holds the owner's key may ask for a deletion, and then for much else that is vetoed, by him
// where there are no guardians: the request that can still pass is shown first all the same.
func TestVetoedRequestsHideNoOpenOne(t *testing.T) {
	c := newCourt(t)
	one := c.add("one", 1)
	open := c.ask(ledger.RequestRelease, one)
	for range 3 {
		c.wait(time.Second)
		request := c.ask(ledger.RequestRelease, one)
		c.opine(ledger.Veto, request, 0)
	}
	page := must(c.stores[0].Cases(c.id(), ident.CID{}, 0))
	if first := must(ledger.VerifyCase(page[0], c.id())).Asked().CID(); len(page) != 4 || first != open {
		t.Errorf("of %d requests %v is shown first", len(page), first)
	}
}

// A device that is revoked takes what it asked for with it.
func TestRequestOfARevokedDevice(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	full := ledgertest.Key("full device")
	c.run(c.owner, c.owner.Enrol(c.vault.Grant(full, ledger.Full)))
	request := c.vault.Request(full, ledger.RequestRelease, one.Entry.CID())
	for _, s := range c.stores {
		mustNot(t, s.Request(c.id(), request, ident.Signed{}))
	}
	c.opine(ledger.Approve, request.CID(), 0, 1)
	c.wantState(request.CID(), ledger.StatePassed)
	c.run(c.owner, c.owner.Revoke(full.Public()))
	c.wantState(request.CID(), ledger.StateVoid)
	_, err := c.consent(0, c.vault.Release(request.CID(), one.Segments()...))
	if !errors.Is(err, ledger.ErrSettled) {
		t.Error(err)
	}
}

// Approvals of all the guardians that a vault can have leave room for a veto.
func TestApprovalsTakeNoVetosPlace(t *testing.T) {
	c := ledger.Case{Approvals: make([]ident.Signed, ledger.MaxOpinions)}
	mustNot(t, member.RoomForOpinion(c, ledger.Veto))
	wantErr(t, member.RoomForOpinion(c, ledger.Approve), member.ErrFull)
}

// Who hands over a request chooses what comes with it, and need not have signed the request.
// What does not belong to it keeps no member from reading its requests.
func TestRequestWithAFalseSuccessor(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	other := c.vault.Next(func(ch *ledger.Charter) { ch.Retention++ })
	r := c.vault.DraftRequest(ledger.RequestCharter)
	r.Successor = other.CID()
	old := must(ledger.SignRequest(c.lane.Key, r))
	request := c.vault.Request(c.vault.Owner, ledger.RequestRelease, one.Entry.CID())
	for _, s := range c.stores {
		mustNot(t, s.Request(c.id(), request, ident.Signed{Object: []byte("no charter")}))
	}
	c.opine(ledger.Approve, request.CID(), 0, 1)
	c.wantState(request.CID(), ledger.StatePassed)

	c.succeed(other, false, 0, 1, 2, 3)
	for _, s := range c.stores {
		wantErr(t, s.Request(c.id(), old, ident.Signed{}), ledger.ErrMismatch)
	}
	if n := len(must(os.ReadDir(filepath.Join(c.dirs[0], c.id().Hex(), "request")))); n != 3 {
		t.Errorf("%d files of a request and two approvals", n)
	}
	c.wantState(request.CID(), ledger.StateVoid)
	c.wantState(c.ask(ledger.RequestRelease, one), ledger.StateRequested)
}

// A member that is new gets requests of earlier charters, each with its release behind it. However
// many of the owner's it keeps, one that a device has made stays until its release is here.
func TestOldRequestWaitsForItsRelease(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	c.stores, c.dirs = c.stores[:3], c.dirs[:3]
	charter := c.vault.Charter
	c.renew()
	r := ledger.Request{Vault: c.id(), Charter: charter.CID(), Kind: ledger.RequestRelease, Targets: []ident.CID{one.Entry.CID()}, Clock: ledger.Millis(c.now())}
	var owners []ident.Signed
	for i := range 300 {
		r.Reason = fmt.Sprint(i)
		owners = append(owners, must(ledger.SignRequest(c.vault.Owner, r)))
	}
	member.PutRequests(t, c.stores[0], c.id(), r.Clock, owners...)
	request := must(ledger.SignRequest(c.lane.Key, r))
	mustNot(t, c.stores[0].Request(c.id(), request, ident.Signed{}))
	if got := c.state(0, request.CID()); got != ledger.StateVoid {
		t.Errorf("the request is %s", got)
	}
}

// Each release counts on the one before it. A rebuild under the next charter takes them all, and a
// reader that asks from its old number is shown all of them again.
func TestRebuildOfEarlierReleases(t *testing.T) {
	const releases = 5
	c := newCourt(t, atOnce)
	steps := []ledgertest.Step{c.add("first", 1)}
	for i := range int64(releases) {
		steps = append(steps, c.add(fmt.Sprint(i), 1, i))
	}
	for _, step := range steps[:releases] {
		request := c.ask(ledger.RequestRelease, step)
		c.opine(ledger.Approve, request, 0, 1)
		c.release(request, c.free(0, request)...)
		c.wait(8 * day)
	}
	c.renew()
	seen := must(c.stores[3].Released(c.id(), 1, 10))[releases-1].Seq
	mustNot(t, c.stores[3].Close())
	if found := must(member.Rebuild(c.config(3))); found.Releases != releases {
		t.Errorf("%d releases; skipped: %v", found.Releases, found.Skipped)
	}
	c.stores[3] = open(t, c.config(3))
	if list := must(c.stores[3].Released(c.id(), seen+1, 10)); len(list) != releases {
		t.Errorf("%d releases above the old numbers", len(list))
	}
}

// Policies respect a veto also after a renewal has made its request void.
func TestRebuildKeepsVetoesOfVoidRequests(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	c.opine(ledger.Veto, c.ask(ledger.RequestRelease, c.add("one", 1)), 0)
	c.renew()
	mustNot(t, c.stores[3].Close())
	must(member.Rebuild(c.config(3)))
	c.stores[3] = open(t, c.config(3))
	if k := must(ledger.ParseCase(must(c.stores[3].Cases(c.id(), ident.CID{}, 0))[0])); len(k.Vetoes) != 1 {
		t.Errorf("%d vetoes, want 1", len(k.Vetoes))
	}
}

// A database is rebuilt while the clock is set back. A reader that asks from its old number still
// hears of the releases that arrive once the clock is right.
func TestRebuildUnderAnEarlierClock(t *testing.T) {
	c := newCourt(t, atOnce)
	one, two := c.add("one", 1), c.add("two", 1)
	release := func(step ledgertest.Step) {
		request := c.ask(ledger.RequestRelease, step)
		c.opine(ledger.Approve, request, 0, 1)
		c.release(request, step.Segments()...)
	}
	release(one)
	seen := must(c.stores[3].Released(c.id(), 1, 10))[0].Seq
	mustNot(t, c.stores[3].Close())
	c.wait(-365 * day)
	must(member.Rebuild(c.config(3)))
	c.wait(366 * day)
	c.stores[3] = open(t, c.config(3))
	release(two)
	if list := must(c.stores[3].Released(c.id(), seen+1, 10)); len(list) != 1 {
		t.Errorf("%d releases above the old number", len(list))
	}
}

// Requests that had expired before a rebuild do not count as open after it: they would keep out the
// request for a rescue.
func TestRebuildReopensNoRequest(t *testing.T) {
	c := newCourt(t)
	one := c.add("one", 1)
	c.stores = c.stores[:1]
	for range ledger.MaxOpen {
		c.wait(time.Second)
		c.ask(ledger.RequestRelease, one)
	}
	c.wait(ledger.RequestLife + day)
	mustNot(t, c.stores[0].Close())
	must(member.Rebuild(c.config(0)))
	c.stores[0] = open(t, c.config(0))
	c.ask(ledger.RequestRelease, one)
}
