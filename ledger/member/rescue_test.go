package member_test

import (
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// loseVotesLater is loseVotes with the clock of a guarded vault.
func (g *guarded) loseVotesLater(i int) {
	g.t.Helper()
	if err := g.stores[i].Close(); err != nil {
		g.t.Fatal(err)
	}
	cfg := config(g.dirs[i], g.vault, i)
	cfg.Now = func() time.Time { return ledgertest.Start().Add(g.after) }
	if _, err := member.Rebuild(cfg); err != nil {
		g.t.Fatal(err)
	}
	g.stores[i] = open(g.t, cfg)
}

// lossesOf asks members for their word that they have lost their votes.
func (g *guarded) lossesOf(members ...int) (out []ledger.LossProof) {
	g.t.Helper()
	for _, i := range members {
		out = append(out, ledger.LossProof{Loss: must(g.stores[i].Loss(g.id(), g.nonce(i))), Cert: g.vault.Members[i].Certificate})
	}
	return out
}

// asked brings a request for a rescue to members.
func (g *guarded) asked(request, next ident.Signed, members ...int) {
	g.t.Helper()
	for _, i := range members {
		if err := g.stores[i].Request(g.id(), request, next); err != nil {
			g.t.Fatalf("member %d: %v", i, err)
		}
	}
}

// rescueStep freezes members and makes the entry of a rescue.
func (g *guarded) rescueStep(request, next ident.Signed, approvers []string, members ...int) ledgertest.Step {
	g.t.Helper()
	b := ledger.RescueBody{CharterBody: ledger.CharterBody{Charter: next}, Request: request}
	for _, i := range members {
		b.Freezes = append(b.Freezes, g.freeze(i, next))
	}
	for _, name := range approvers {
		b.Approvals = append(b.Approvals, must(ledger.SignOpinion(ledgertest.Key(name), ledger.Approve, ledger.Opinion{
			Vault: g.id(), Charter: g.vault.Charter.CID(), Request: request.CID(), Clock: ledger.Millis(ledgertest.Start()),
		})))
	}
	return g.owner.Rescue(b)
}

func (g *guarded) wantNoVote(s ledgertest.Step, want error, members ...int) {
	g.t.Helper()
	for _, i := range members {
		if _, err := g.propose(i, s); !errors.Is(err, want) {
			g.t.Errorf("member %d: %v, want %v", i, err, want)
		}
	}
}

// Two of four members lose their votes: the others take new keys for all into force when
// two guardians have approved it and the time is over, and not before.
func TestRescue(t *testing.T) {
	g := newGuarded(t)
	lane := g.device("device")
	g.run(lane, lane.Snapshot("before", 2))
	if _, err := g.stores[2].Loss(g.id(), g.nonce(2)); !errors.Is(err, ledger.ErrForbidden) {
		t.Errorf("a member that has its votes says that they are lost: %v", err)
	}
	g.loseVotesLater(2)
	g.loseVotesLater(3)
	next := g.renewal(0, 1, 2, 3)
	losses := g.lossesOf(2, 3)
	request := g.vault.AskRescue(next, losses)
	g.asked(request, next, 0, 1, 2, 3)

	both := []string{"Ann", "Bob"}
	s := g.rescueStep(request, next, both, 0, 1)
	g.wantNoVote(s, ledger.ErrNotPassed, 0, 1)
	g.opine("Ann", ledger.Approve, request.CID())
	g.opine("Bob", ledger.Approve, request.CID())
	g.after = g.vault.Charter.RescueWait() - time.Second
	g.wantNoVote(s, ledger.ErrNotPassed, 0, 1)
	g.after += time.Second
	g.wantNoVote(g.rescueStep(request, next, both[:1], 0, 1), ledger.ErrNotPassed, 0, 1)
	g.wantNoVote(s, member.ErrForgotten, 2, 3)

	link := g.rescued(s, 0, 1)
	for i := range g.stores {
		if i == 1 {
			g.reopenLater(i)
		}
		g.adopt(i, link)
		if got := must(g.stores[i].Chain(g.id())); got.Len() != 2 {
			t.Errorf("member %d has %d charters", i, got.Len())
		}
	}
	g.owner.Advance(s)
	g.vault.Charter = must(ledger.VerifyNextCharter(next, g.vault.Charter))
	g.device("enrolled afterwards")
	if _, err := ledger.ParseChain(g.vault.Signed, []ledger.Link{link}); err != nil {
		t.Errorf("a reader does not take it: %v", err)
	}
}

func (g *guarded) reopenLater(i int) {
	g.t.Helper()
	if err := g.stores[i].Close(); err != nil {
		g.t.Fatal(err)
	}
	cfg := config(g.dirs[i], g.vault, i)
	cfg.Now = func() time.Time { return ledgertest.Start().Add(g.after) }
	g.stores[i] = open(g.t, cfg)
}

// rescued takes the entry of a rescue through the votes and acks of members.
func (g *guarded) rescued(s ledgertest.Step, members ...int) ledger.Link {
	g.t.Helper()
	electorate := g.vault.Charter.Electorate(s.Entry)
	l := ledger.Link{V: 1, Entry: s.Signed, Body: s.Body}
	var votes []ident.Signed
	for _, i := range members {
		vote, err := g.propose(i, s)
		if err != nil {
			g.t.Fatalf("member %d: %v", i, err)
		}
		votes = append(votes, vote)
	}
	l.Cert = must(ledger.NewCertificate(votes, electorate))
	for _, i := range members {
		ack, err := g.stores[i].Certify(g.id(), l.Cert)
		if err != nil {
			g.t.Fatalf("member %d: %v", i, err)
		}
		l.Acks = append(l.Acks, ack)
	}
	return l
}

// What keeps the words, guardians and liars from rescuing a vault that is alive.
func TestRescueRefusals(t *testing.T) {
	g := newGuarded(t)
	lane := g.device("device")
	next := g.renewal(0, 1, 2, 3)
	take := func(request, next ident.Signed, want error) {
		t.Helper()
		if err := g.stores[0].Request(g.id(), request, next); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	// One liar, the owner and all guardians are not enough: a quorum is left.
	take(g.vault.AskRescue(next, g.vault.Losses(ledgertest.Start(), next, 3)), next, ledger.ErrQuorumLives)
	long := ledgertest.Start().Add(-ledger.RequestLife - time.Hour)
	take(g.vault.AskRescue(next, g.vault.Losses(long, next, 2, 3)), next, ledger.ErrExpired)
	replaced := g.vault.Next(func(c *ledger.Charter) { c.Members[0] = g.fresh(0); c.Trash++ })
	take(g.vault.AskRescue(replaced, g.vault.Losses(ledgertest.Start(), next, 2, 3)), replaced, ledger.ErrInvalid)

	// Two members claim a loss, and one of them goes on voting.
	request := g.vault.AskRescue(next, g.vault.Losses(ledgertest.Start(), next, 2, 3))
	g.asked(request, next, 0, 1, 2, 3)
	g.opine("Ann", ledger.Approve, request.CID())
	g.opine("Bob", ledger.Approve, request.CID())
	g.after = time.Hour
	g.run(lane, lane.Snapshot("alive", 1), 0, 1, 2)
	g.after = g.vault.Charter.RescueWait()
	g.wantNoVote(g.rescueStep(request, next, []string{"Ann", "Bob"}, 0, 1), ledger.ErrQuorumLives, 0, 1)

	// Any guardian ends it.
	g.opine("Eve", ledger.Veto, request.CID())
	g.wantNoVote(g.rescueStep(request, next, []string{"Ann", "Bob"}, 0, 1), ledger.ErrVetoed, 0, 1)
}

// A member votes for no rescue that leaves out a certified entry which it has.
func TestRescueLeavesNothingOut(t *testing.T) {
	g := newGuarded(t)
	lane := g.device("device")
	snapshot := lane.Snapshot("known to one", 1)
	link := ledger.Link{V: 1, Entry: snapshot.Signed, Body: snapshot.Body, Cert: g.votes(snapshot, 0, 2, 3)}
	g.loseVotesLater(2)
	g.loseVotesLater(3)
	next := g.renewal(0, 1, 2, 3)
	request := g.vault.AskRescue(next, g.lossesOf(2, 3))
	g.asked(request, next, 0, 1)
	g.opineAt("Ann", request.CID(), 0, 1)
	g.opineAt("Bob", request.CID(), 0, 1)
	g.after = g.vault.Charter.RescueWait()
	s := g.rescueStep(request, next, []string{"Ann", "Bob"}, 0, 1)
	g.adopt(0, link)
	g.wantNoVote(s, ledger.ErrStale, 0)
	g.adopt(1, link)
	g.rescued(g.rescueStep(request, next, []string{"Ann", "Bob"}, 0, 1), 0, 1)
}

// opineAt brings an approval to some members.
func (g *guarded) opineAt(name string, request ident.CID, members ...int) {
	g.t.Helper()
	signed := must(ledger.SignOpinion(ledgertest.Key(name), ledger.Approve, ledger.Opinion{
		Vault: g.id(), Charter: g.vault.Charter.CID(), Request: request, Clock: ledger.Millis(ledgertest.Start().Add(g.after)),
	}))
	for _, i := range members {
		if err := g.stores[i].Opine(g.id(), ledger.Approve, signed); err != nil {
			g.t.Fatal(err)
		}
	}
}

// A withheld certificate arrives when a rescue is certified and lacks its acks. The owner's lane is bound
// to the rescue, and has no other way on.
func TestWithheldCertificateBlocksNoBoundRescue(t *testing.T) {
	g := newGuarded(t)
	lane := g.device("device")
	snapshot := lane.Snapshot("withheld", 1)
	withheld := ledger.Link{V: 1, Entry: snapshot.Signed, Body: snapshot.Body, Cert: g.votes(snapshot, 0, 2, 3)}
	g.loseVotesLater(2)
	g.loseVotesLater(3)
	next := g.renewal(0, 1, 2, 3)
	request := g.vault.AskRescue(next, g.lossesOf(2, 3))
	g.asked(request, next, 0, 1)
	g.opineAt("Ann", request.CID(), 0, 1)
	g.opineAt("Bob", request.CID(), 0, 1)
	g.after = g.vault.Charter.RescueWait()
	s := g.rescueStep(request, next, []string{"Ann", "Bob"}, 0, 1)
	electorate := g.vault.Charter.Electorate(s.Entry)
	link := ledger.Link{V: 1, Entry: s.Signed, Body: s.Body}
	link.Cert = must(ledger.NewCertificate([]ident.Signed{must(g.propose(0, s)), must(g.propose(1, s))}, electorate))
	g.reports(g.owner, s, 1, 0, 1)
	for i := range 2 {
		g.adopt(i, link)
		g.adopt(i, withheld)
	}

	proposal := g.owner.Again(s, 2, g.reports(g.owner, s, 2, 0, 1)...)
	var votes []ident.Signed
	for i := range 2 {
		vote, err := g.stores[i].Propose(g.id(), proposal, s.Signed, s.Body)
		mustNot(t, err)
		votes = append(votes, vote)
	}
	link.Cert = must(ledger.NewCertificate(votes, electorate))
	link.Acks = g.certify(link.Cert, 0, 1)
	g.adopt(0, link)
	g.vault.Charter = must(ledger.VerifyNextCharter(next, g.vault.Charter))
	if h := g.heads(0).Lane(lane.Key.Public()); h.Height != 0 {
		t.Errorf("head %+v", h)
	}
}

// Guardians who approve a rescue leave the base where it is. Members that only claim a loss could
// vote for its successor as an ordinary change, and the words could then replace f more members.
func TestRescueApprovesNoOrdinaryChange(t *testing.T) {
	g := newGuarded(t)
	next := g.renewal(0, 1, 2, 3)
	request := g.vault.AskRescue(next, g.vault.Losses(ledgertest.Start(), next, 2, 3))
	g.asked(request, next, 0, 1, 2, 3)
	g.opine("Ann", ledger.Approve, request.CID())
	g.opine("Bob", ledger.Approve, request.CID())
	g.after = g.vault.Charter.RescueWait()
	b := ledger.CharterBody{Charter: next, Passed: true}
	for i := range 3 {
		b.Freezes = append(b.Freezes, g.freeze(i, next))
	}
	g.wantNoVote(g.owner.Succession(b), ledger.ErrLowers, 0, 1)
}
