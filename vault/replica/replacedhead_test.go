//go:build slow

package replica

import (
	"context"
	"errors"
	"os"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/replica/lookup"
)

// certified has the honest stores certify an entry at an attempt, and hands the certificate to nobody.
func (s *stage) certified(lane *ledgertest.Lane, step ledgertest.Step, attempt int64) ledger.Link {
	var reports, votes []ident.Signed
	for _, c := range s.seats[1:] {
		if attempt > 0 {
			reports = append(reports, must(c.store.Report(s.vault.ID(), lane.Ask(step, attempt))))
		}
	}
	for _, c := range s.seats[1:] {
		votes = append(votes, must(c.store.Propose(s.vault.ID(), lane.Again(step, attempt, reports...), step.Signed, step.Body)))
	}
	return ledger.Link{V: 1, Entry: step.Signed, Cert: must(ledger.NewCertificate(votes, s.vault.Charter)), Body: step.Body}
}

func (s *stage) hand(link ledger.Link, seats ...*seat) {
	for _, c := range seats {
		if err := c.store.Adopt(s.vault.ID(), ident.PublicKey{}, link); err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *stage) mustRun(when string) {
	if err := s.run(s.t.Context()); err != nil {
		s.t.Errorf("%s: %v", when, err)
	}
}

// A stolen device has an entry certified at attempts 0 and 2, and a rival between them. The owner's machine
// sees the rival and loses its cache. One member then shows it the certificate of attempt 0.
func TestEarlyCertificateStopsNoMachine(t *testing.T) {
	t.Parallel()
	onStage(t, true, func(s *stage) {
		s.mustRun("to enrol the device")
		thief := s.vault.Lane(ledgertest.Key("run 1"))
		last := thief.Snapshot("last", 1)
		early, rival, late := s.certified(thief, last, 0), s.certified(thief, thief.Snapshot("rival", 1), 1), s.certified(thief, last, 2)
		s.hand(early, s.seats[0])
		s.hand(rival, s.seats[1:]...)
		s.mustRun("with the rival")
		s.hand(late, s.seats[1:]...)
		if err := os.RemoveAll(s.home.Cache); err != nil {
			s.t.Fatal(err)
		}
		s.mustRun("without the cache")
		s.hand(late, s.seats[0])
		s.mustRun("when all members agree")
	})
}

// A machine has seen the proof of a successor that never came into force: a rescue has left it out, or the
// owner had abandoned it. Another successor stands in its place.
func TestProofAloneStopsNoMachine(t *testing.T) {
	t.Parallel()
	onStage(t, false, func(s *stage) {
		v := s.vault
		owner := v.OwnerLane()
		owner.Advance(owner.Enrol(v.Grant(s.device, ledger.Append)))
		proof := v.Final(owner.Succession(ledger.CharterBody{Charter: v.Next(func(c *ledger.Charter) { c.Created-- }), Freezes: v.Freezes(owner)}))
		proof.Body = nil
		s.locked(func() {
			s.seats[0].successor = must(proof.Encode())
			s.seats[0].meddle = func(context.Context, question) (any, error) { return nil, ledger.ErrCharter }
		})
		if err := s.run(s.t.Context()); !errors.Is(err, lookup.ErrOutdated) {
			s.t.Fatalf("it has not taken the proof: %v", err)
		}
		link := v.Final(owner.Succession(ledger.CharterBody{Charter: v.Next(nil), Freezes: v.Freezes(owner)}))
		for _, c := range s.seats {
			s.hand(link, c)
			s.locked(func() { c.successor, c.meddle = must(link.Encode()), nil })
		}
		rep := s.replica()
		defer s.close(rep)
		if st, err := rep.Sync(s.t.Context()); err != nil || st.Freshness != ledger.FreshProven || rep.chain.Len() != 2 {
			s.t.Errorf("charter %d, %v: %v", rep.chain.Len(), st.Freshness, err)
		}
	})
}
