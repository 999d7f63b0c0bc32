//go:build slow

package succession

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/followrpc"
)

// wantDue checks what the first voter tells a peer about the steps of a kind.
func (s *street) wantDue(kind ledger.StepKind, obstacle ledger.ObstacleKind) followrpc.DueStep {
	s.t.Helper()
	return s.wantDueAt(s.voters()[0], kind, obstacle)
}

func (s *street) wantDueAt(n *shop, kind ledger.StepKind, obstacle ledger.ObstacleKind) followrpc.DueStep {
	s.t.Helper()
	client := followrpc.Client{Opener: s.honestVoters(n)[0]}
	due := must(client.Due(s.t.Context(), n.Node.Public(), s.vault))
	if all := must(client.Due(s.t.Context(), n.Node.Public(), ident.CID{})); !slices.Equal(all, due) {
		s.t.Errorf("%s tells %+v of its only vault, and %+v of all", n.Name, due, all)
	}
	due = slices.DeleteFunc(due, func(d followrpc.DueStep) bool { return d.Kind != kind })
	if len(due) != 1 || due[0].Obstacle != obstacle {
		s.t.Fatalf("%s tells %+v instead of one step %q that awaits %q; %s", n.Name, due, kind, obstacle, s.describe())
	}
	return due[0]
}

func TestPeopleLearnWhatHoldsAReplacementBack(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		if due := s.shops[0].manager.Due(s.vault); len(due) > 0 {
			t.Errorf("in a calm vault: %+v", due)
		}
		dead, died := s.shops[3], s.now()
		dead.stop()
		s.pass(absentAfter / 4)
		if due := s.wantDue(ledger.StepDrop, ledger.AwaitsNewcomer); due.Operator != dead.Operator.Public() {
			t.Errorf("%+v", due)
		}

		newcomer := s.welcome()
		s.await("the admission", rotation, func() bool { return s.isCandidate(newcomer) })
		s.pass(time.Minute)
		until := ledger.Time(s.wantDue(ledger.StepReplace, ledger.AwaitsAbsence).Until)
		if until.Sub(died.Add(absentAfter)).Abs() > turn {
			t.Errorf("the member died at %v, and is said to be replaced at %v", died, until)
		}

		newcomer.stop()
		s.pass(absentAfter + rotation)
		if due := s.wantDue(ledger.StepReplace, ledger.AwaitsCandidate); due.By != newcomer.Operator.Public() {
			t.Errorf("%+v", due)
		}
	})
}

func TestLeaverLearnsOfTheTrash(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		s.show(s.delete(s.request(s.backUp(1))))
		for _, leaver := range s.shops[:2] {
			s.welcome()
			leaver.drain()
			s.pass(time.Minute)
		}
		if s.votes(s.shops[0]) {
			t.Fatalf("the first leaver waits; %s", s.describe())
		}
		until := s.wantDueAt(s.shops[1], ledger.StepReplace, ledger.AwaitsTrash).Until
		s.stays("the trash holds it back", ledger.Time(until).Sub(s.now()))
		s.await("the second departure", rotation, func() bool { return !s.votes(s.shops[1]) })
	})
}
