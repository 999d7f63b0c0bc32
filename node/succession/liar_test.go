//go:build slow

package succession

import (
	"context"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/admission"
	"holdfast/node/ledgerserver"
	"holdfast/p2p/ledgerrpc"
)

// withholdVotes makes a shop answer everything but proposals.
func (s *shop) withholdVotes() {
	l := s.manager.At(s.Node.Public()).(*ledgerserver.Server)
	ledgerrpc.Serve(s.host, ledgerrpc.Config{
		Reader: l, Voter: l, Witness: l, Placer: l, Successor: l, Endorser: l, Docket: l, Releaser: l, Undoer: l, DrillBook: l, Changes: l,
		Admit: func(ctx context.Context, r ledgerrpc.Request) error {
			if r.Verb == ledgerrpc.Propose {
				return ledgerrpc.ErrInternal
			}
			return l.Admit(ctx, r)
		},
	})
	s.host.Unplug() // open streams have the former handler
	s.host.Plug()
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
		frozen[2].withholdVotes()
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
