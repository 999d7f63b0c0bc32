//go:build slow

package succession

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/admission"
	"holdfast/node/ledgerserver"
	"holdfast/node/members"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// refuse makes a shop answer some verbs with an error, and all others honestly.
func (s *shop) refuse(refusal error, verbs ...ledgerrpc.Verb) {
	l := s.manager.At(s.Node.Public()).(*ledgerserver.Server)
	ledgerrpc.Serve(s.host, ledgerrpc.Config{
		Reader: l, Voter: l, Witness: l, Placer: l, Successor: l, Endorser: l, Docket: l, Releaser: l, Undoer: l, DrillBook: l, Changes: l,
		Admit: func(ctx context.Context, r ledgerrpc.Request) error {
			if slices.Contains(verbs, r.Verb) {
				return refusal
			}
			return l.Admit(ctx, r)
		},
	})
	s.host.Unplug() // open streams have the former handler
	s.host.Plug()
}

// turnOf sets the clocks on to a shop's next turn, which it takes from its own loop.
func (s *street) turnOf(n *shop) *drive {
	next, _ := s.charter().NextTurn(n.Operator.Public(), s.charter().Turn(s.now()).End)
	s.jump(next.Start.Sub(s.now()))
	key := must(read(n, func(store *member.Store) (member.Driving, error) { return store.TakeTurn(s.vault) })).Key
	s.pass(turn / 10)
	d := must(s.driveOf(n))
	d.key = key
	return d
}

// claimLoss has the honest members note what a liar answers when it is asked for its heads.
func (s *street) claimLoss(liar *shop, answer error) {
	seat, _ := s.charter().Member(liar.Operator.Public())
	for _, n := range s.voters() {
		n.manager.Lost.Note(members.Voter{Vault: s.vault, Vote: seat.Vote}, answer)
	}
}

// loseKey has a liar say from now on that it has lost its vote key.
func (s *street) loseKey(liar *shop) {
	liar.refuse(ledgerrpc.ErrForgotten, ledgerrpc.Heads)
	s.claimLoss(liar, ledgerrpc.ErrForgotten)
}

// hoardAndRenew has a liar claim for a moment that it has lost its vote key. It keeps the mandate that it gets for
// that, and has the keys renewed a day later.
func (s *street) hoardAndRenew(liar *shop) error {
	d := s.turnOf(liar)
	s.claimLoss(liar, ledgerrpc.ErrForgotten)
	kept, err := d.endorsed(s.t.Context(), ledger.Step{Kind: ledger.StepMove, Servers: []ledger.Server{liar.server()}}, ledger.Motion{})
	s.claimLoss(liar, nil)
	if err != nil {
		return err
	}
	s.jump(ledger.MandateLife)
	d = s.turnOf(liar)
	renewal, err := d.endorsed(s.t.Context(), ledger.Step{Kind: ledger.StepRenew}, ledger.Motion{Stale: kept})
	if err != nil {
		return err
	}
	return d.enact(s.t.Context(), renewal)
}

func TestHoardingForcesOneRenewal(t *testing.T) {
	onStreet(t, 6, func(s *street) {
		liar := s.shops[5]
		check(s.hoardAndRenew(liar))
		s.jump(400 * day)
		if err := s.hoardAndRenew(liar); !errors.Is(err, poll.ErrNoQuorum) {
			t.Fatalf("a second mandate: %v; %s", err, s.describe())
		}
		// The honest drivers still give a member that has lost its key another one.
		s.loseKey(liar)
		s.await("the new key", 2*rotation, func() bool { return s.charter().Mandate.Step.Kind == ledger.StepMove })
	})
}

func TestClaimOfALostKeyVoidsNoRequest(t *testing.T) {
	onStreet(t, 6, func(s *street) {
		s.request(s.backUp(1))
		s.pass(turn)
		s.loseKey(s.shops[5])
		s.stays("a request is open, and the vault bears a further loss", absentAfter-turn)
		s.await("the end of the wait", rotation, func() bool { return s.charter().Number > 1 })
	})
}

// Four members bear no loss without the liar, so its first claim is urgent.
func TestOnlyTheFirstClaimOfAYearIsUrgent(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		liar := s.shops[3]
		s.request(s.backUp(1))
		s.loseKey(liar)
		for s.charter().Number == 1 { // it answers again at once, before it can get a second key
			s.pass(time.Second)
			if s.now().Sub(ledgertest.Start()) > absentAfter {
				t.Fatal("the vault waits without a margin")
			}
		}
		liar.refuse(nil)
		s.pass(2 * turn)
		s.request(s.backUp(1))
		s.pass(turn)
		s.loseKey(liar)
		s.stays("the liar has voided a request before", absentAfter-turn)
	})
}

// awaitTurn sets the clocks on to the start of the first turn after some time, and returns its driver.
func (s *street) awaitTurn(after time.Duration) *shop {
	next := s.charter().Turn(s.now().Add(after + turn))
	s.jump(next.Start.Sub(s.now()))
	return s.shopOf(next.Driver.Node)
}

// Two honest members and a liar are frozen for a stale mandate. They are a quorum of freezes, but the liar
// gives no vote, and the fourth member may give none.
func TestLiarsFreezeStopsNoRenewal(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		_, successor := s.mandateFor(s.join())
		for _, n := range s.running() {
			n.book.Store(&admission.Book{})
		}
		var frozen []*shop // in the order of their turns, once the mandate is stale
		for i := range 3 {
			later := s.now().Add(ledger.MandateLife + time.Duration(i+1)*turn)
			frozen = append(frozen, s.shopOf(s.charter().Turn(later).Driver.Node))
		}
		s.freeze(frozen, successor)
		frozen[2].refuse(ledgerrpc.ErrInternal, ledgerrpc.Propose)
		if s.awaitTurn(ledger.MandateLife) != frozen[0] {
			t.Fatal("it is another's turn")
		}
		s.pass(turn - time.Minute)
		if s.charter().Mandate.Step.Kind != ledger.StepRenew {
			t.Errorf("an honest turn has not ended the freeze; %s", s.describe())
		}
	})
}

// The members hold the head of the owner's lane from a later attempt, and have never seen its acks.
func TestDriverDecidesTheOwnersHead(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		d := must(s.driveOf(s.shops[0]))
		v := &ledgertest.Vault{Owner: s.owner, Charter: d.charter}
		lane := v.OwnerLane()
		lane.Height = d.heads[d.charter.Owner].Height
		lane.Head = d.heads[d.charter.Owner].Entry
		step := lane.Enrol(v.Grant(ledgertest.Key("interrupted"), ledger.Full))
		link := ledger.Link{V: 1, Entry: step.Signed, Body: step.Body}
		must(d.driver().Offer(ledger.LaneWriter(s.owner), step.Entry, link).RunAt(s.t.Context(), 1))
		for _, n := range s.shops { // now they give no ack at attempt 1 either
			must(d.At(n.Node.Public()).Report(s.t.Context(), s.vault, lane.Ask(step, 2)))
		}
		s.written = append(s.written, step.Entry.CID())
		newcomer := s.welcome()
		s.await("the admission", rotation, func() bool { return s.isCandidate(newcomer) || s.votes(newcomer) })
	})
}
