package member_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

var renewalStep = ledger.Step{Kind: ledger.StepRenew}

func TestMembersReplaceAFounder(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	g.append(g.lane, g.snapshot(g.lane, "before", 1))
	newcomer := g.newcomer("newcomer")
	g.take(g.admission(newcomer))
	if must(g.stores[0].Summaries(g.vault.Members[newcomer].Node.Public())) == ledger.NewSummaries(nil) {
		t.Error("a candidate gets no summary")
	}
	g.take(g.replacement(3, newcomer))
	g.restart(newcomer)
	_, err := g.stores[3].TakeTurn(g.id())
	wantErr(t, err, ledger.ErrNotMember)
	g.append(g.lane, g.snapshot(g.lane, "after", 1))
	if _, stored := g.stores[0].Mandate(g.id()); stored {
		t.Error("a mandate outlasts its charter")
	}
	d := g.turn(newcomer)
	g.drive(d, g.mandate(d, g.motion(g.seating(3))))
	if n := len(g.vault.Charter.Members); n != 5 {
		t.Errorf("%d members after the founder has returned", n)
	}
}

func TestEndorsementNeedsTheOperator(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	m := g.motion(g.admission(g.newcomer("puppet")))
	_, err := g.endorse(0, m, nil)
	wantErr(t, err, ledger.ErrUnwanted)
	_, err = g.endorse(0, m, &operator{refusal: fmt.Errorf("puppet is not admitted: %w", ledger.ErrBehind)})
	if !errors.Is(err, ledger.ErrUnwanted) || errors.Is(err, ledger.ErrBehind) || !strings.Contains(err.Error(), "not admitted") {
		t.Errorf("the refusal is %v", err)
	}
	g.doubt = errors.New("the clock has jumped")
	_, err = g.endorse(0, m, &operator{})
	wantErr(t, err, ledger.ErrClockDoubt)
	g.doubt = nil
	must(g.chain().VerifyEndorsement(must(g.endorse(0, m, &operator{})), m.Draft))
	if g.heads(0).Frozen {
		t.Error("an endorsement freezes")
	}
}

// Whoever has stolen a server's certificate key can give words for vote keys of his own.
func TestNoEndorsementOfAForeignKey(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	step, victim := g.admission(g.newcomer("newcomer")), g.vault.Members[0]
	forged := ledger.MemberKey{
		Vault: g.id(), Nonce: ledger.KeyNonce(g.id()), Operator: g.operatorOf(0), Node: victim.Node.Public(),
		Vote: victim.Renewed("of the thief").Vote.Public(), Clock: ledger.Millis(g.now()), Reads: ledger.NewestCharter,
	}
	words := []ledger.KeyProof{{Word: must(ledger.SignMemberKey(victim.Vote, forged)), Cert: victim.Certificate}, g.word(1), g.word(2)}
	_, err := g.endorse(0, ledger.Motion{Draft: must(g.chain().Draft(step, words, g.now()))}, &operator{})
	wantErr(t, err, ledger.ErrForbidden)
}

func TestMemberCannotFreezeForTheOwner(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	next := g.ownersNext(func(c *ledger.Charter) { c.Trash++ })
	_, err := g.stores[0].FreezeFor(g.id(), next)
	wantErr(t, err, ledger.ErrForbidden)
	if g.heads(0).Frozen {
		t.Fatal("the member is frozen")
	}
	g.freeze(0, next)
	d := g.turn(3)
	_, err = g.report(0, g.writer(d), d.Turn.Attempt)
	wantErr(t, err, ledger.ErrForbidden)
}

// A driver freezes all and stops. However much later, the next one finishes without asking any operator.
func TestLaterDriverFinishes(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	newcomer := g.newcomer("newcomer")
	g.freezeAll(g.mandate(g.turn(3), g.motion(g.admission(newcomer))))
	g.restart(1)
	g.wait(3 * day)
	stored, ok := g.stores[1].Mandate(g.id())
	if !ok {
		t.Fatal("no mandate is stored")
	}
	d := g.turn(1)
	s := g.proposed(g.writer(d), d.Turn.Attempt, g.entry(d, stored, g.freezeAll(stored)))
	g.finish(s)
	_, err := g.propose(0, s)
	wantErr(t, err, ledger.ErrCharter)
	if !g.vault.Charter.Admits(g.operatorOf(newcomer)) {
		t.Error("the newcomer is not admitted")
	}
}

// A driver shows its mandate to one member just before it is stale.
func TestRenewalEndsAPartialFreeze(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	newcomer := g.newcomer("newcomer")
	hoarded := g.mandate(g.turn(3), g.motion(g.admission(newcomer)))
	g.wait(day - time.Minute)
	must(g.stores[0].FreezeFor(g.id(), hoarded))
	for name, grounds := range map[string]ident.Signed{"none": {}, "fresh": hoarded, "the owner's": g.ownersNext(func(*ledger.Charter) {})} {
		m := g.motion(renewalStep)
		m.Stale = grounds
		if _, err := g.endorse(1, m, &operator{}); !errors.Is(err, ledger.ErrStep) {
			t.Errorf("grounds %s: %v", name, err)
		}
	}
	d := g.turn(0)
	_, err := g.stores[1].FreezeFor(g.id(), hoarded)
	wantErr(t, err, ledger.ErrExpired)

	m := g.motion(renewalStep)
	m.Stale, _ = g.stores[0].Mandate(g.id())
	must(g.endorse(1, m, nil))
	g.drive(d, g.mandate(d, m))
	g.append(g.lane, g.snapshot(g.lane, "after", 1))
	if g.vault.Charter.Admits(g.operatorOf(newcomer)) {
		t.Error("the stale mandate has taken effect")
	}
}

// Freezes name no successor, so a liar can put those for a fresh mandate beside one that it has hoarded.
func TestStaleMandateGetsNoVoteOnOtherFreezes(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	hoarded := g.mandate(g.turn(3), g.motion(g.admission(g.newcomer("withdrawn since"))))
	g.wait(2 * day)
	d := g.turn(3)
	fresh := g.mandate(d, g.motion(g.admission(g.newcomer("wanted"))))
	freezes := g.freezeAll(fresh)
	_, err := g.propose(0, g.proposed(g.writer(d), d.Turn.Attempt, g.entry(d, hoarded, freezes)))
	wantErr(t, err, ledger.ErrExpired)
}

// A liar hoards the certificate of its entry. A member that gets it later must be able to end the freeze.
func TestCertificateBringsItsMandate(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	d := g.turn(3)
	successor := g.mandate(d, g.motion(g.admission(g.newcomer("newcomer"))))
	var freezes, reports []ident.Signed
	for i := 1; i < 4; i++ {
		freezes = append(freezes, must(g.stores[i].FreezeFor(g.id(), successor)))
		reports = append(reports, must(g.report(i, g.writer(d), d.Turn.Attempt)))
	}
	s := g.entry(d, successor, freezes)
	p := s.Propose()
	p.Attempt, p.Reports = d.Turn.Attempt, reports
	s.Proposal = must(g.writer(d).SignProposal(p))
	link := ledger.Link{V: 1, Entry: s.Signed, Body: s.Body, Cert: g.votes(s, 1, 2, 3)}
	g.wait(2 * day)
	mustNot(t, g.stores[0].Adopt(g.id(), ident.PublicKey{}, link))
	if stored, ok := g.stores[0].Mandate(g.id()); !ok || stored.CID() != successor.CID() {
		t.Fatal("the mandate is not stored")
	}
	d = g.turn(0)
	g.finish(g.proposed(g.writer(d), d.Turn.Attempt, s))
}

func TestDriverHasOneAttempt(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	earlier, others, d := g.turn(3), g.turn(2), g.turn(3)
	liar := g.writer(d)
	_, err := g.report(0, liar, d.Turn.Attempt)
	wantErr(t, err, ledger.ErrForbidden)
	successor := g.mandate(d, g.motion(g.admission(g.newcomer("newcomer"))))
	freezes := g.freezeAll(successor)
	next, _ := g.vault.Charter.NextTurn(g.operatorOf(3), d.Turn.End)
	for attempt, want := range map[int64]error{
		1: ledger.ErrForbidden, d.Turn.Attempt + 1: ledger.ErrForbidden, others.Turn.Attempt: ledger.ErrForbidden,
		earlier.Turn.Attempt: ledger.ErrExpired, next.Attempt: ledger.ErrEarly,
	} {
		if _, err := g.report(0, liar, attempt); !errors.Is(err, want) {
			t.Errorf("attempt %d: %v, not %v", attempt, err, want)
		}
	}
	late := g.proposed(liar, d.Turn.Attempt, g.entry(d, successor, freezes))
	g.wait(next.Start.Sub(g.now()))
	_, err = g.propose(0, late)
	wantErr(t, err, ledger.ErrExpired)
}

func TestOwnerOutranksADriver(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	d := g.turn(3)
	successor := g.mandate(d, g.motion(g.admission(g.newcomer("newcomer"))))
	freezes := g.freezeAll(successor)
	drivers := g.proposed(g.writer(d), d.Turn.Attempt, g.entry(d, successor, freezes))
	ends := g.ownersNext(func(c *ledger.Charter) { c.Follow = ledger.Follow{} })
	owners := g.proposed(ledger.LaneWriter(g.vault.Owner), ledger.Millis(g.now()), g.owner.Succession(ledger.CharterBody{Charter: ends, Freezes: freezes}))
	_, err := g.propose(0, drivers)
	wantErr(t, err, ledger.ErrAttempt)
	g.finish(owners)
	_, err = g.stores[0].TakeTurn(g.id())
	wantErr(t, err, ledger.ErrEarly)
}

// An entry that the owner has signed and given up is no driver's to propose, unless it was certified.
func TestDriverProposesOnlyBoundEntriesOfTheOwner(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	revocation := g.owner.Revoke(g.lane.Key.Public())
	hoarded := ledger.Link{V: 1, Entry: revocation.Signed, Body: revocation.Body, Cert: g.votes(revocation, 0, 1, 2)}
	d := g.turn(3)
	successor := g.mandate(d, g.motion(g.admission(g.newcomer("newcomer"))))
	freezes := g.freezeAll(successor)
	abandoned := g.owner.Succession(ledger.CharterBody{Charter: g.ownersNext(func(*ledger.Charter) {}), Freezes: freezes})
	_, err := g.propose(0, g.proposed(g.writer(d), d.Turn.Attempt, abandoned))
	wantErr(t, err, ledger.ErrForbidden)

	mustNot(t, g.stores[1].Adopt(g.id(), ident.PublicKey{}, hoarded))
	d = g.turn(0)
	g.certified(g.proposed(g.writer(d), d.Turn.Attempt, revocation), g.voters()...)
	if !g.stores[2].Revoked(g.id(), g.lane.Key.Public()) {
		t.Error("the revocation is lost")
	}
}

func TestTurnIsTakenOnce(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	g.turn(1)
	g.restart(1)
	for i := range 2 {
		_, err := g.stores[i].TakeTurn(g.id())
		wantErr(t, err, ledger.ErrEarly)
	}
}

// A driver that signs twice in many turns takes no place of the evidence against the owner's key.
func TestEvidenceConvictsTheDriver(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	d := g.turn(3)
	successor := g.mandate(d, g.motion(g.admission(g.newcomer("newcomer"))))
	freezes := g.freezeAll(successor)
	owner := ledger.LaneWriter(g.vault.Owner)
	proposeOwners := func(attempt, trash int64) error {
		body := ledger.CharterBody{Charter: g.ownersNext(func(c *ledger.Charter) { c.Trash += trash }), Freezes: freezes}
		_, err := g.propose(0, g.proposed(owner, attempt, g.owner.Succession(body)))
		return err
	}
	for range 5 {
		d = g.turn(3)
		must(g.propose(0, g.proposed(g.writer(d), d.Turn.Attempt, g.entry(d, successor, freezes))))
		wantErr(t, proposeOwners(d.Turn.Attempt, 1), member.ErrLocked)
		g.wait(time.Second)
		_, err := g.propose(0, g.proposed(g.writer(d), d.Turn.Attempt, g.entry(d, successor, freezes)))
		wantErr(t, err, member.ErrLocked)
	}
	mustNot(t, proposeOwners(ledger.Millis(g.now()), 1))
	wantErr(t, proposeOwners(ledger.Millis(g.now()), 2), member.ErrLocked)

	var ofDriver, ofOwner int
	for _, p := range must(g.stores[0].Evidence(g.id())) {
		accused := must(must(ledger.ParseEvidence(p)).Verify(g.vault.Charter))
		if slices.Equal(accused.Operators, []ident.PublicKey{g.operatorOf(3)}) {
			ofDriver++
		} else {
			ofOwner++
		}
	}
	if ofDriver != 4 || ofOwner != 1 {
		t.Errorf("%d pieces of evidence against the driver, and %d against the owner", ofDriver, ofOwner)
	}
}

// A member asks to leave, hoards the mandate and gets a renewal for it. It cannot do that twice.
func TestRequestToLeaveStands(t *testing.T) {
	t.Parallel()
	g := newGuild(t)
	newcomer := g.newcomer("newcomer")
	g.take(g.admission(newcomer))
	mustNot(t, g.stores[3].Leave(g.id()))
	request := must(g.stores[3].Leaves(g.id()))[g.operatorOf(3)]
	d := g.turn(3)
	m := g.motion(g.replacement(3, newcomer))
	m.Leave = request
	hoarded := g.mandate(d, m)
	g.wait(day)
	d = g.turn(3)
	m = g.motion(renewalStep)
	m.Stale = hoarded
	g.drive(d, g.mandate(d, m))

	g.restart(1)
	asksToLeave := func(out, in int) bool {
		o := &operator{}
		must(g.endorse(1, g.motion(g.replacement(out, in)), o))
		return o.asked[0].Leaves
	}
	if !asksToLeave(3, newcomer) || asksToLeave(2, newcomer) {
		t.Fatal("the request does not stand for its signer alone")
	}
	g.take(g.replacement(3, newcomer))
	g.take(g.seating(3))
	if left := must(g.stores[1].Leaves(g.id())); len(left) > 0 {
		t.Error("the request stands after a return")
	}
	m = g.motion(ledger.Step{Kind: ledger.StepDrop, Out: g.operatorOf(3)})
	m.Leave = request
	_, err := g.endorse(1, m, &operator{})
	wantErr(t, err, ledger.ErrSettled)

	forged := ledger.Leave{Vault: g.id(), Charter: g.vault.Charter.CID(), Operator: g.operatorOf(3)}
	m.Leave = must(ledger.SignLeave(g.turn(2).Key, forged))
	_, err = g.endorse(1, m, &operator{})
	wantErr(t, err, ident.ErrSignature)
}
