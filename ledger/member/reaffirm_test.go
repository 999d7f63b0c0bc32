package member_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// stranded is a vault whose members 2 and 3 have lost their votes, with an approved request for
// a rescue that is still cooling off.
type stranded struct {
	*guarded
	request, next ident.Signed
	electorate    ledger.Charter
}

func strand(g *guarded) stranded {
	g.loseVotesLater(2)
	g.loseVotesLater(3)
	s := stranded{guarded: g, next: g.renewal(0, 1, 2, 3)}
	losses := g.lossesOf(2, 3)
	s.request = g.vault.AskRescue(s.next, losses)
	s.electorate = g.vault.Charter.Reaffirming(ledger.LostOperators(must(ledger.VerifyLosses(losses, g.vault.Charter))))
	g.asked(s.request, s.next, 0, 1)
	g.opineAt("Ann", s.request.CID(), 0, 1)
	g.opineAt("Bob", s.request.CID(), 0, 1)
	return s
}

// vote asks a member to reaffirm a step at attempt 2.
func (s stranded) vote(i int, l *ledgertest.Lane, step ledgertest.Step) (ident.Signed, error) {
	p := step.Propose()
	p.Attempt, p.Reports, p.Rescue = 2, s.reports(l, step, 2, 0, 1), s.request.CID()
	return s.stores[i].Propose(s.id(), must(ledger.SignProposal(l.Key, p)), step.Signed, step.Body)
}

func (s stranded) reaffirm(step ledgertest.Step, earlier []byte) ledger.Link {
	s.t.Helper()
	votes := []ident.Signed{must(s.vote(0, s.owner, step)), must(s.vote(1, s.owner, step))}
	cert, _, err := ledger.Reaffirm(must(ledger.VerifyCertificate(earlier, s.vault.Charter)), votes, s.electorate)
	mustNot(s.t, err)
	return ledger.Link{V: 1, Entry: step.Signed, Body: step.Body, Cert: cert, Acks: s.certify(cert, 0, 1)}
}

func TestRescueFinishesACertifiedSuccessor(t *testing.T) {
	g := newGuarded(t)
	next := g.renewal(0, 1, 2, 3)
	step := g.candidate(next, false, 0, 1, 2)
	cert := g.votes(step, 0, 1, 2)
	g.certify(cert, 0, 1, 2) // the acks are lost with the client
	s := strand(g)
	_, err := s.vote(0, g.owner, step)
	wantErr(t, err, ledger.ErrNotPassed)

	g.after = g.vault.Charter.RescueWait()
	link := s.reaffirm(step, cert)
	for i, store := range g.stores {
		g.adopt(i, link)
		served := must(ledger.ParseLink(must(store.Links(g.id(), step.Entry.Lane, step.Entry.Height, 1))[0]))
		served.Body = step.Body
		if _, err := ledger.ParseChain(g.vault.Signed, []ledger.Link{served}); err != nil {
			t.Errorf("the link of member %d: %v", i, err)
		}
	}
	g.reopenLater(0)
	g.owner.Advance(step)
	g.vault.Charter = must(ledger.VerifyNextCharter(next, g.vault.Charter))
	g.device("enrolled afterwards")
}

// The remaining members have promised a later attempt, so they cannot acknowledge the head.
func TestRescueAboveAnUndecidedHead(t *testing.T) {
	g := newGuarded(t)
	step := g.owner.Revoke(ledgertest.Key("device").Public())
	cert := g.votes(step, 0, 1, 2)
	g.reports(g.owner, step, 1, 0, 1)
	for i := range 2 {
		g.adopt(i, ledger.Link{V: 1, Entry: step.Signed, Body: step.Body, Cert: cert})
	}
	g.owner.Advance(step)
	s := strand(g)
	g.after = g.vault.Charter.RescueWait()
	rescue := g.rescueStep(s.request, s.next, []string{"Ann", "Bob"}, 0, 1)
	g.wantNoVote(rescue, ledger.ErrUndecided, 0, 1)
	rescue.Proposal = g.owner.Above(rescue, s.reaffirm(step, cert).Acks...)
	g.adopt(0, g.rescued(rescue, 0, 1))
}

func TestRescueReaffirmsNothingNew(t *testing.T) {
	g := newGuarded(t)
	lane := g.device("device")
	snapshot := lane.Snapshot("certified", 1)
	g.run(lane, snapshot)
	s := strand(g)
	g.after = g.vault.Charter.RescueWait()
	_, err := s.vote(0, g.owner, g.owner.Revoke(lane.Key.Public()))
	wantErr(t, err, ledger.ErrForbidden)
	_, err = s.vote(0, lane, snapshot)
	wantErr(t, err, ledger.ErrForbidden)
}

func TestRescueAfterAVoteFromTheFuture(t *testing.T) {
	g := newGuarded(t)
	step := g.device("device").Snapshot("last", 1)
	votes := []ident.Signed{must(g.propose(0, step)), must(g.propose(1, step)), g.vault.Members[2].VoteFor(step, ledgertest.Start().AddDate(50, 0, 0))}
	g.certify(must(ledger.NewCertificate(votes, g.vault.Charter)), 0, 1)
	s := strand(g)
	g.after = g.vault.Charter.RescueWait()
	g.rescued(g.rescueStep(s.request, s.next, []string{"Ann", "Bob"}, 0, 1), 0, 1)
}

func TestKeyOutlastsAFreeze(t *testing.T) {
	g := newGuarded(t)
	for i := range 2 {
		must(g.stores[i].Key(g.id(), ledger.KeyNonce(g.vault.Charter.CID()), ""))
	}
	g.freeze(0, g.vault.Next(nil))
	g.after = member.PendingKeyOfVault + day
	g.renewal(0, 1) // asking for another key expires old ones
	if frozen, thawed := g.keys(0), g.keys(1); frozen != 2 || thawed != 2 {
		t.Errorf("%d keys at the frozen member and %d at the other, want 2 each", frozen, thawed)
	}
}

// The words can have a successor certified without a member, and withhold it for as long as they like.
func TestWithheldSuccessorCostsNoVoteKey(t *testing.T) {
	g := newGuarded(t)
	word := must(g.stores[3].Key(g.id(), ledger.KeyNonce(g.vault.Charter.CID()), "thief"))
	absent := g.vault.Members[3].Certificate
	key := must(ledger.VerifyMemberKey(word, must(ledger.VerifyNodeCertificate(absent)), g.id(), ledger.KeyNonce(g.vault.Charter.CID())))
	withheld := g.succeed(g.vault.Next(func(c *ledger.Charter) {
		c.Members[3].Vote, c.Keys = key.Vote, []ledger.KeyProof{{Word: word, Cert: absent}}
	}), false, 0, 1, 2)
	g.after = member.PendingKeyOfVault + day
	mustNot(t, g.stores[3].SweepKeys())
	g.adopt(3, withheld)
	if m, lost := g.stores[3].VotesLost(g.id()); m.Vote != key.Vote || lost {
		t.Errorf("the absent member is listed with key %s, lost: %v", m.Vote.Short(), lost)
	}
}

// A liar dates its vote into the waiting time of a rescue for which it claims a loss.
func TestRescueAfterAVoteDatedIntoItsWait(t *testing.T) {
	g := newGuarded(t)
	step := g.device("device").Snapshot("last", 1)
	votes := []ident.Signed{must(g.propose(0, step)), must(g.propose(1, step)), g.vault.Members[2].VoteFor(step, ledgertest.Start().Add(day))}
	g.certify(must(ledger.NewCertificate(votes, g.vault.Charter)), 0, 1)
	s := strand(g)
	g.after = g.vault.Charter.RescueWait()
	g.rescued(g.rescueStep(s.request, s.next, []string{"Ann", "Bob"}, 0, 1), 0, 1)
}
