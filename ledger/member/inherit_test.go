package member_test

import (
	"fmt"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// spoiltDeletion returns a deletion that all four founders hold back without a certificate: each finds another
// of its snapshots incomplete.
func (g *guild) spoiltDeletion() deletion {
	bait := g.append(g.lane, g.snapshot(g.lane, "bait", 4))
	passed := g.ask(ledger.RequestRelease, bait)
	targets := []ledgertest.Step{g.append(g.lane, g.snapshot(g.lane, "valuable", 1))}
	for i := range 4 {
		must(g.consent(i, g.vault.Release(passed, bait.Segments()[i])))
		decoy := g.snapshot(g.lane, fmt.Sprint("decoy ", i), 1, int64(i))
		cert := g.run(g.lane, decoy, (i+1)%4, (i+2)%4, (i+3)%4)
		g.spread(ledger.Link{V: 1, Entry: decoy.Signed, Cert: cert, Body: decoy.Body})
		targets = append(targets, decoy)
	}
	r := g.vault.DraftRequest(ledger.RequestRelease, names(targets)...)
	r.Clock = ledger.Millis(g.now())
	d := deletion{request: must(ledger.SignRequest(g.vault.Owner, r))}
	for _, s := range g.stores {
		mustNot(g.t, s.Request(g.id(), d.request, ident.Signed{}))
	}
	release := g.vault.Release(d.request.CID(), targets[0].Segments()...)
	d.id = ident.SumDagCBOR(release)
	d.certificate = g.court.certify(release, 0, 1, 2)
	g.show(d, 0, 1, 2, 3)
	for i := range 4 {
		_, err := g.undoAt(i, d)
		wantErr(g.t, err, ledger.ErrTooLate)
	}
	return d
}

// inherit has a store ask some others about its inherited releases.
func (g *guild) inherit(i int, from ...int) error {
	nonce, releases := [16]byte{1}, must(g.stores[i].InheritedReleases(g.id()))
	var answers []ident.Signed
	for _, other := range from {
		answers = append(answers, must(g.stores[other].Standing(g.id(), nonce, releases)))
	}
	return g.stores[i].InheritUndos(g.id(), releases, nonce, answers)
}

func (g *guild) holdsBack(i int, d deletion) bool {
	nonce, releases := [16]byte{2}, []ident.CID{d.id}
	m, _ := g.vault.Charter.Member(g.operatorOf(i))
	said := must(ledger.VerifyStanding(must(g.stores[i].Standing(g.id(), nonce, releases)), g.vault.Charter, m, nonce, releases))
	return said.States[0].State == ledger.ReleaseUndone
}

func TestNewcomerInheritsAnUndoWithoutACertificate(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	d := g.spoiltDeletion()
	g.wait(8 * day)
	g.take(g.admission(g.newcomer("fifth"), g.newcomer("sixth")))
	g.take(g.replacement(3, 4))
	g.show(d, 4)

	wantErr(t, g.inherit(4, 0, 0), ledger.ErrNoQuorum)
	if g.holdsBack(4, d) {
		t.Error("one member's word is enough, and it may be the liar's")
	}
	mustNot(t, g.inherit(4, 0, 1))
	second := g.replacement(2, 5)
	wantErr(t, g.stores[0].CheckPostponed(g.id(), second, member.Wish{}), ledger.ErrPostponed)

	g.wait(8 * day)
	g.restart(4)
	g.take(second)
	g.show(d, 5)
	mustNot(t, g.inherit(5, 0, 4))
	g.wait(31 * day)
	if !g.holdsBack(4, d) || !g.holdsBack(5, d) {
		t.Error("a newcomer lets holders erase the shards")
	}
	_, err := g.undoAt(5, d)
	wantErr(t, err, ledger.ErrTooLate) // it cannot know that the shards are there
}

func TestNewcomerKeepsTheUndoOfAWithheldRelease(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	withheld, old := g.deleteSnapshot(), g.deleteSnapshot()
	g.show(old, 0, 1, 2, 3)
	g.wait(30 * day)
	g.take(g.replacement(3, 4))
	g.show(old, 4)
	g.show(withheld, 0, 1, 2, 4)
	mustNot(t, g.inherit(4, 0, 1, 2))
	g.wait(6 * day)
	for _, d := range []deletion{withheld, old} {
		_, err := g.undoAt(4, d)
		wantErr(t, err, ledger.ErrTooLate)
	}
	if !g.holdsBack(4, withheld) {
		t.Error("the newcomer drops an undo that has come in time")
	}
	if g.holdsBack(4, old) {
		t.Error("the newcomer holds back a release whose shards may be gone")
	}
}

func TestWithheldReleasesHoldAStepBackOnlyForAWhile(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	var kept []deletion
	for range 3 {
		d := g.deleteSnapshot()
		g.show(d, 0, 1, 2, 3)
		empty := g.vault.Release(d.request.CID())
		kept = append(kept, deletion{ident.SumDagCBOR(empty), d.request, g.court.certify(empty, 0, 1, 2)})
	}
	g.wait(8 * day)
	g.take(g.replacement(2, 4))
	expel := ledger.Step{Kind: ledger.StepExpel, Out: g.operatorOf(3), In: g.operatorOf(5)}
	wish := member.Wish{Due: g.now().Add(-100 * day)} // the limit counts from the last change
	for week, d := range kept {
		g.show(d, 0)
		g.wait(7*day - time.Hour)
		err := g.stores[0].CheckPostponed(g.id(), expel, wish)
		if _, waits := ledger.ObstacleOf(err); waits != (week < 2) {
			t.Errorf("in week %d: %v", week, err)
		}
	}
}

func TestSecondSeatWaitsForNoTrash(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	withheld := g.deleteSnapshot()
	g.take(g.admission(g.newcomer("seventh")))
	g.take(g.replacement(3, 4))
	g.take(g.seating(5))
	g.show(withheld, 0)
	mustNot(t, g.stores[0].CheckPostponed(g.id(), g.seating(6), member.Wish{}))
	wantErr(t, g.stores[0].CheckPostponed(g.id(), g.replacement(2, 6), member.Wish{}), ledger.ErrPostponed)
}

func TestVacantVoteWaitsForNoTrash(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	g.show(g.deleteSnapshot(), 0, 1, 2, 3)
	g.take(g.replacement(3, 4))
	mustNot(t, g.stores[0].CheckPostponed(g.id(), g.replacement(2, 5), member.Wish{Vacant: true}))
}
