package member_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// withCandidates returns a guild in which stores 4 and 5 are candidates.
func withCandidates(t *testing.T, change ...func(*ledger.Charter)) *guild {
	g := newGuild(t, change...)
	g.take(g.admission(g.newcomer("fifth"), g.newcomer("sixth")))
	return g
}

func TestStepWaitsForTheTrash(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	g.show(g.deleteSnapshot(), 0, 1, 2, 3)
	g.take(g.replacement(3, 4))
	second := g.replacement(2, 5)
	_, err := g.endorse(0, g.motion(second), &operator{wish: member.Wish{Urgent: true}})
	wantErr(t, err, ledger.ErrPostponed)
	g.take(g.admission(g.newcomer("seventh")))

	// No trash time runs during a freeze.
	must(g.stores[0].FreezeFor(g.id(), g.mandate(g.turn(1), g.motion(g.admission(g.newcomer("eighth"))))))
	g.wait(8 * day)
	wantErr(t, g.stores[0].CheckPostponed(g.id(), second, member.Wish{}), ledger.ErrPostponed)
	must(g.endorse(1, g.motion(second), &operator{}))
}

// After the members have replaced one of four, the owner's own allowance would leave too few that can undo.
func TestWordsWaitForTheTrashAfterAStep(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	g.show(g.deleteSnapshot(), 0, 1, 2, 3)
	g.take(g.replacement(3, 4))
	accomplice := g.vault.Members[5]
	next := g.ownersNext(func(c *ledger.Charter) {
		c.Keys = []ledger.KeyProof{g.word(5)}
		m := accomplice.Listed()
		m.Certified, m.Vote = m.Vote, must(ledger.VerifyKeyProof(c.Keys[0], g.vault.Charter, g.now())).Vote
		c.Members = append(slices.DeleteFunc(c.Members, func(o ledger.Member) bool { return o.Operator == g.operatorOf(2) }), m)
		slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		c.Admitted = append(slices.Clone(c.Admitted), g.operatorOf(2))
		slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
		c.Candidates = nil
	})
	_, err := g.stores[0].Freeze(g.id(), next)
	wantErr(t, err, ledger.ErrPostponed)

	var freezes []ident.Signed
	harmless := g.ownersNext(func(*ledger.Charter) {})
	for _, i := range g.voters() {
		if i != 1 {
			freezes = append(freezes, g.freeze(i, harmless))
		}
	}
	entry := g.owner.Succession(ledger.CharterBody{Charter: next, Freezes: freezes})
	_, err = g.propose(0, entry)
	wantErr(t, err, ledger.ErrPostponed)
	g.wait(8 * day)
	must(g.propose(1, entry))
}

func TestStepWaitsForOpenRequests(t *testing.T) {
	t.Parallel()
	g := newGuild(t, func(c *ledger.Charter) { c.Cooling = int64(3 * day / time.Second) })
	s := g.append(g.lane, g.snapshot(g.lane, "unwanted", 1))
	g.ask(ledger.RequestExpiry, s)
	before := g.now()
	g.wait(time.Hour)
	request := g.ask(ledger.RequestRelease, s)
	due := g.now()
	step := g.admission(g.newcomer("newcomer"))
	check := func(i int, w member.Wish) error { return g.stores[i].CheckPostponed(g.id(), step, w) }

	_, err := g.endorse(0, g.motion(step), &operator{wish: member.Wish{Due: due}})
	wantErr(t, err, ledger.ErrPostponed)
	mustNot(t, check(0, member.Wish{Due: before}))
	mustNot(t, check(0, member.Wish{Due: due, Urgent: true}))
	mustNot(t, g.stores[1].Opine(g.id(), ledger.Veto, g.vault.Opinion(g.vault.Owner, ledger.Veto, request)))
	mustNot(t, check(1, member.Wish{Due: due}))
	g.wait(17*day - time.Second)
	wantErr(t, check(0, member.Wish{Due: due}), ledger.ErrPostponed)
	g.wait(time.Second)
	mustNot(t, check(0, member.Wish{Due: due}))
}

// A member must not void the owner's request by leaving under an old charter.
func TestLeavingWaitsForOpenRequests(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	s := g.append(g.lane, g.snapshot(g.lane, "unwanted", 1))
	created := g.now()
	g.wait(60 * day)
	g.ask(ledger.RequestRelease, s)
	mustNot(t, g.stores[3].Leave(g.id()))
	m := g.motion(g.replacement(3, 4))
	m.Leave = must(g.stores[3].Leaves(g.id()))[g.operatorOf(3)]
	_, err := g.endorse(0, m, &operator{wish: member.Wish{Due: created}})
	wantErr(t, err, ledger.ErrPostponed)
	g.wait(14 * day)
	mustNot(t, g.stores[0].CheckPostponed(g.id(), m.Draft.Step, member.Wish{Due: created}))
}

// Five members need four signatures. Founder 3 lies, and gives none.
func TestLiarBlocksNoUndoWhileVotesGrow(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	d := g.deleteSnapshot()
	g.show(d, 0, 1, 2, 3)
	g.take(g.seating(4))
	g.show(d, 4)
	g.wait(6 * day)
	g.restart(4)
	var words []ident.Signed
	for _, i := range []int{0, 1, 2, 4} {
		word, err := g.undoAt(i, d)
		mustNot(t, err)
		words = append(words, word)
	}
	certificate, _, err := ledger.NewUndoCertificate(d.id, words, g.vault.Charter)
	mustNot(t, err)
	mustNot(t, g.stores[4].Undone(g.id(), certificate))
}

// The founders' trash time ends before a newcomer's own, and holders may then erase the shards.
func TestNewcomerUndoesNothingThatMayBeErased(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	d := g.deleteSnapshot()
	g.show(d, 0, 1, 2, 3)
	g.wait(5 * day)
	g.take(g.seating(4))
	g.show(d, 4)
	g.doubt = errors.New("the clock has jumped")
	_, err := g.undoAt(4, d)
	wantErr(t, err, ledger.ErrClockDoubt)
	g.doubt = nil
	g.wait(2 * day)
	_, err = g.undoAt(4, d)
	wantErr(t, err, ledger.ErrTooLate)
	g.take(g.seating(5))
	g.show(d, 5)
	_, err = g.undoAt(5, d)
	wantErr(t, err, ledger.ErrTooLate)
}

func TestReturningMemberUndoesNothingOld(t *testing.T) {
	t.Parallel()
	g := withCandidates(t)
	d := g.deleteSnapshot()
	g.show(d, 0, 1, 2)
	g.wait(30 * day)
	g.take(g.replacement(3, 4))
	g.take(g.seating(3))
	g.show(d, 3)
	_, err := g.undoAt(3, d)
	wantErr(t, err, ledger.ErrTooLate)
}
