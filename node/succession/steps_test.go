//go:build slow

package succession

import (
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/admission"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// replaceLimit is how long the replacement of a silent member may take.
const replaceLimit = absentAfter + 2*rotation

func TestEveryFounderIsReplaced(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		founders := s.running()
		for range 5 {
			s.welcome()
		}
		s.await("a sixth vote", 2*rotation, func() bool { return len(s.charter().Members) == 6 })
		if ch := s.charter(); ch.Number != 3 || len(ch.Candidates) != 4 || !s.votes(s.shops[9]) {
			t.Fatalf("one charter admits all, and the next seats the one with most room; %s", s.describe())
		}
		s.stays("nothing has changed", 2*rotation)
		for _, n := range founders {
			n.stop()
			s.stays(n.Name+" has not been absent for long enough", absentAfter-time.Minute)
			s.write()
			s.await("the replacement of "+n.Name, 2*rotation, func() bool { return !s.votes(n) })
			if !s.isCandidate(n) || !s.charter().Admits(n.Operator.Public()) {
				t.Fatalf("%s has lost more than its vote", n.Name)
			}
			s.write()
		}
		s.stays("all members answer", 2*absentAfter)
	})
}

// presentDrive returns a drive of the member whose turn it is. It sets the clocks on if that one does not run.
func (s *street) presentDrive() *drive {
	for {
		present := s.charter().Turn(s.now())
		if n := s.shopOf(present.Driver.Node); slices.Contains(s.voters(), n) {
			return must(s.driveOf(n))
		}
		s.jump(present.End.Sub(s.now()))
	}
}

// refuses checks that no driver gets a mandate for a step, whatever it plans.
func (s *street) refuses(step ledger.Step) {
	s.t.Helper()
	if _, err := s.presentDrive().mandate(s.t.Context(), planned{Wanted: member.Wanted{Step: step}}, nil); !errors.Is(err, poll.ErrNoQuorum) {
		s.t.Fatalf("a motion to %s: %v", step.Kind, err)
	}
}

func TestOnlyAQuorumAdmits(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		founders := s.running()
		puppet, newcomer := s.join(), s.join()
		s.admit(puppet, founders[:3])
		s.stays("three of five have admitted the puppet", 2*rotation)
		s.refuses(ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{puppet.server()}})
		s.admit(newcomer, founders[1:])
		moved := newcomer.server()
		moved.Zone = "elsewhere"
		s.refuses(ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{moved}})
		s.await("the newcomer's vote", 3*rotation, func() bool { return s.votes(newcomer) })
		if s.charter().Admits(puppet.Operator.Public()) {
			t.Error("the puppet has come in with the newcomer")
		}
	})
}

func TestLastAdmissionCountsWithinSeconds(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		driver := s.shopOf(s.charter().Turn(s.now()).Driver.Node)
		others := slices.DeleteFunc(s.running(), func(n *shop) bool { return n == driver })
		newcomer := s.join()
		for _, by := range []*shop{others[0], driver, others[1], others[2]} {
			s.stays("a quorum has not admitted it yet", time.Minute)
			by.admit(newcomer.server())
		}
		s.pass(10 * time.Second)
		if !s.votes(newcomer) {
			t.Error(s.describe())
		}
	})
}

func TestFailedMotionIsMadeAgainWithinTheTurn(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		newcomer := s.join()
		newcomer.full.Store(true)
		s.admit(newcomer, s.voters())
		s.pass(10 * time.Second)
		if !s.isCandidate(newcomer) {
			t.Fatal(s.describe())
		}
		newcomer.full.Store(false)
		s.pass(30 * time.Second)
		if !s.votes(newcomer) {
			t.Error(s.describe())
		}
	})
}

func TestPresentMemberKeepsItsVote(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		out := s.shops[4].Operator.Public()
		s.refuses(ledger.Step{Kind: ledger.StepDrop, Out: out})
		s.refuses(ledger.Step{Kind: ledger.StepMove, Servers: []ledger.Server{s.shops[4].server()}})
		newcomer := s.welcome()
		s.await("the newcomer's vote", 3*rotation, func() bool { return s.votes(newcomer) })
		s.refuses(ledger.Step{Kind: ledger.StepExpel, Out: out})
	})
}

func TestAbsenceCountsOnlyTimeInContact(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		away := s.shops[4]
		away.stop()
		s.pass(absentAfter / 2)
		s.jump(90 * day)
		s.stays("only the clocks have jumped", absentAfter/8)
		s.shops[3].stop()
		s.pass(2 * absentAfter)
		if w, _ := s.shops[0].manager.presences.get(s.vault); w.of(away.server(), true).Due != 0 {
			t.Error("a jump of the clock, or time without a quorum, counts as absence")
		}
		s.shops[3].start()
		s.stays("there was no quorum", absentAfter/8)
		s.refuses(ledger.Step{Kind: ledger.StepDrop, Out: away.Operator.Public()})
		for _, n := range s.running() {
			n.stop()
			n.start()
		}
		s.pass(absentAfter / 2)
		for _, n := range s.running() {
			if w, _ := n.manager.presences.get(s.vault); s.votes(away) && w.of(away.server(), true).Due == 0 {
				t.Errorf("%s has forgotten the absence at its restart", n.Name)
			}
		}
		s.await("the drop", rotation, func() bool { return !s.votes(away) })
	})
}

func TestAbsentMemberServesBeforeItVotesAgain(t *testing.T) {
	onStreet(t, 6, func(s *street) {
		away := s.shops[0]
		away.stop()
		s.await("the drop", replaceLimit, func() bool { return !s.votes(away) })
		s.write()
		away.start()
		s.stays("it has only just come back", absentAfter/servePart-time.Minute)
		s.refuses(ledger.Step{Kind: ledger.StepSeat, In: away.Operator.Public()})
		s.await("its return", 2*rotation, func() bool { return s.votes(away) })
		s.shops[1].stop()
		s.write()
	})
}

func TestRebuiltNodeIsANewServer(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		n, old := s.shops[0], s.shops[0].server()
		s.admit(n, s.shops)
		s.rebuild(n)
		s.stays("saved keys give no vote", replaceLimit)
		s.refuses(ledger.Step{Kind: ledger.StepMove, Servers: []ledger.Server{n.server()}})
		s.admit(n, s.shops)
		s.await("the vote of the new server", 2*rotation, func() bool { return s.votes(n) })
		s.shops[1].admit(old)
		back := member.Wanted{Step: ledger.Step{Kind: ledger.StepMove, Servers: []ledger.Server{old}}}
		if _, err := s.shops[1].manager.situation(s.chainOf(s.vault)).judge(back); err == nil {
			t.Error("an old admission brings back the server that was replaced")
		}
		s.shops[1].stop()
		s.write()
	})
}

// inZone returns a shop's server with another zone.
func (s *shop) inZone(zone string) ledger.Server {
	moved := s.server()
	moved.Zone = zone
	return moved
}

func (s *street) names(server ledger.Server) bool {
	return slices.Contains(s.charter().Servers(), server)
}

func TestMemberChangesItsZone(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		n, others := s.shops[0], s.shops[1:]
		s.admit(n, others)
		s.pass(time.Minute)
		moved := n.inZone("west")
		others[0].admit(moved)
		others[1].admit(moved)
		s.stays("one admission is of the old zone", 2*rotation)
		s.refusesToEndorse(ledger.Step{Kind: ledger.StepMove, Servers: []ledger.Server{moved}})
		others[2].admit(moved)
		s.await("the new zone", rotation, func() bool { return s.names(moved) })
		s.stays("the zone is as admitted", 2*rotation)
		s.write()

		for _, by := range others {
			by.admit(n.inZone(others[0].server().Zone))
		}
		s.stays("that zone would have two of four votes", rotation)
		s.wantDueAt(others[0], ledger.StepMove, ledger.AwaitsZone)
	})
}

func TestCandidateChangesItsZone(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		founders, n := s.running(), s.join()
		crowded := n.inZone(founders[1].server().Zone)
		for _, by := range founders {
			by.admit(crowded)
		}
		s.await("its admission", rotation, func() bool { return s.names(crowded) })
		founders[0].drain()
		s.stays("its zone has a vote already", rotation)
		s.refusesToEndorse(ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{admission.StandIn(n.server())}})
		s.admit(n, founders)
		s.await("its vote", 2*rotation, func() bool { return s.votes(n) })
		if !s.names(n.server()) || s.charter().Number != 5 {
			t.Errorf("two charters change the zone, and one the vote; %s", s.describe())
		}
		s.stays("the zone is as admitted", 2*rotation)
		s.write()
	})
}

func TestOnlyAFreshAdmissionBringsAZoneOrServerBack(t *testing.T) {
	otherNode := func(n *shop) ledger.Server {
		other := n.server()
		other.Node = ledgertest.Key("another node").Public()
		other.Certified = ledgertest.Key("another vote key").Public()
		return other
	}
	for name, first := range map[string]func(*shop) ledger.Server{"zone": func(n *shop) ledger.Server { return n.inZone("east") }, "server": otherNode} {
		t.Run(name, func(t *testing.T) {
			onStreet(t, 4, func(s *street) {
				founders, n := s.running(), s.join()
				old := first(n)
				back := ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{old}}
				var books []*admission.Book
				for _, by := range founders {
					books = append(books, new(admission.Book{}.With(old, s.now())))
					by.book.Store(books[len(books)-1])
				}
				d := s.turnOf(founders[0])
				check(d.enact(s.t.Context(), must(d.endorsed(s.t.Context(), back, ledger.Motion{}))))
				s.pass(time.Minute)
				s.admit(n, founders)
				s.await("the later admission", 2*rotation, func() bool { return s.names(n.server()) })
				s.pass(time.Minute)

				judge := func(b admission.Book) error {
					at := founders[0].manager.situation(s.chainOf(s.vault))
					at.book = b
					_, err := at.judge(member.Wanted{Step: stepFor(s.charter(), old)})
					return err
				}
				if judge(*books[0]) == nil || len(books[0].Current(s.chainOf(s.vault)).Admitted) > 0 {
					s.t.Error("the old admission counts again")
				}
				if err := judge(admission.Book{}.With(old, s.now())); err != nil {
					s.t.Errorf("a fresh admission: %v", err)
				}
			})
		})
	}
}

func TestRemovedOperatorIsExpelled(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		founders, out := s.running(), s.shops[0]
		for _, n := range founders[1:] {
			n.expel(out)
		}
		s.stays("three members would be too few", 2*rotation)
		newcomer := s.welcome()
		s.await("the expulsion", 3*rotation, func() bool { return !s.charter().Admits(out.Operator.Public()) })
		if !s.votes(newcomer) {
			t.Error(s.describe())
		}
		s.stays("it is out", replaceLimit)
		s.write()
	})
}

func TestQuorumRisesOnlyForTwoCandidates(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		first := s.welcome()
		seat := ledger.Step{Kind: ledger.StepSeat, In: first.Operator.Public()}
		s.await("its admission", rotation, func() bool { return s.isCandidate(first) })
		s.stays("it is the only candidate", rotation)
		s.wantDue(ledger.StepSeat, ledger.AwaitsSecond)

		second := s.join()
		second.full.Store(true)
		s.admit(second, s.voters())
		s.await("the second admission", rotation, func() bool { return s.isCandidate(second) })
		s.stays("the second candidate has no space", rotation)
		s.refusesToEndorse(seat)

		missing := s.honestVoters(s.shopOf(s.charter().Turn(s.now()).Driver.Node))[0]
		missing.stop()
		second.full.Store(false)
		check(s.presentDrive().prepare(s.t.Context(), second.server()))
		s.refusesToEndorse(seat) // before any sample has missed the member
		s.stays("a member is missing", rotation)
		s.wantDue(ledger.StepSeat, ledger.AwaitsMember)

		missing.start()
		s.await("both votes", rotation, func() bool { return s.votes(first) && s.votes(second) })
	})
}

func TestRebuiltCandidateIsNoSecondOne(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		rebuilt := s.welcome()
		s.await("its admission", rotation, func() bool { return s.isCandidate(rebuilt) })
		s.rebuild(rebuilt)
		newcomer := s.welcome()
		s.await("the newcomer's admission", rotation, func() bool { return s.isCandidate(newcomer) })
		s.stays("the other candidate's server is gone", rotation)
	})
}

// refusesToEndorse is refuses for a driver that checks nothing itself.
func (s *street) refusesToEndorse(step ledger.Step) {
	s.t.Helper()
	if _, err := s.presentDrive().endorsed(s.t.Context(), step, ledger.Motion{}); !errors.Is(err, poll.ErrNoQuorum) {
		s.t.Fatalf("a motion to %s: %v", step.Kind, err)
	}
}

func TestNoCandidateSitsBesideAMemberThatIsToBeExpelled(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		for _, n := range s.shops[1:3] {
			n.expel(s.shops[0])
		}
		newcomer := s.welcome()
		s.welcome()
		s.await("the admissions", rotation, func() bool { return s.isCandidate(newcomer) })
		s.stays("two of four have typed a removal", 2*rotation)
		s.wantDueAt(s.shops[1], ledger.StepExpel, ledger.AwaitsOperators)
	})
}

func TestAdmissionsLeaveChartersForReplacements(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		for range ledger.StepsAYear {
			n := s.join()
			n.full.Store(true)
			s.admit(n, s.voters())
			s.await("an admission", rotation, func() bool { return s.isCandidate(n) })
			n.stop()
		}
		needed := s.welcome()
		s.stays("the vault needs no newcomer", rotation)
		s.wantDue(ledger.StepAdmit, ledger.AwaitsLimit)
		s.shops[0].stop()
		s.await("the replacement", replaceLimit, func() bool { return s.votes(needed) })
	})
}

func TestRebuiltServersDoNotWaitForTheTrash(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		d := s.delete(s.request(s.backUp(1)))
		s.show(d)
		for _, n := range s.shops[:2] {
			s.rebuild(n)
			s.claimLoss(n, ledgerrpc.ErrForgotten) // the members would hear that within half an hour
			s.admit(n, s.shops)
			s.await("the vote of a rebuilt server", turn+turn/3, func() bool { return s.votes(n) })
		}
		s.pass(time.Minute)
		s.show(d)
		s.pass(time.Minute)
		if words := s.undo(d, nil); words != 4 {
			t.Errorf("%d members sign the undo", words)
		}
	})
}

func TestDrainingMemberLeaves(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		n := s.shopOf(s.charter().Turn(s.now().Add(2 * turn)).Driver.Node)
		n.drain()
		s.pass(time.Minute)
		if s.votes(n) {
			t.Fatal("it has not left in another member's turn")
		}
		s.stays("it still drains", replaceLimit)
	})
}

func TestCandidateWithoutRoomOrAdmissionGetsNoVote(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		n := s.welcome()
		n.full.Store(true)
		s.await("its admission", 2*rotation, func() bool { return s.isCandidate(n) })
		s.stays("it has no room", 2*rotation)
		if _, err := s.shops[0].manager.Wants(s.t.Context(), s.chainOf(s.vault), member.Wanted{Step: ledger.Step{Kind: ledger.StepSeat, In: n.Operator.Public()}}); !errors.Is(err, followrpc.ErrUnwilling) {
			t.Errorf("an endorser does not ask the candidate: %v", err)
		}
		for _, by := range s.shops[:2] {
			by.book.Store(&admission.Book{Former: []ledger.Server{n.server()}})
		}
		n.full.Store(false)
		s.stays("two of five have withdrawn its admission", 2*rotation)
	})
}

func TestNextDriverFinishesAFreeze(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		newcomer := s.join()
		d, successor := s.mandateFor(newcomer)
		s.freeze(s.voters(), successor)
		s.shopOf(d.Self.Node).stop()
		for _, n := range s.running() {
			n.book.Store(&admission.Book{}) // the mandate is not judged again
		}
		s.jump(3 * day)
		s.await("the end of the freeze", rotation, func() bool { return s.charter().Number > 1 })
		if _, ok := s.chainOf(s.vault).At(successor.CID()); !ok {
			t.Errorf("the mandate was not finished; %s", s.describe())
		}
	})
}

func TestHoardedMandateEndsInARenewal(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		_, successor := s.mandateFor(s.join())
		for _, n := range s.running() {
			n.book.Store(&admission.Book{})
		}
		s.jump(ledger.MandateLife - time.Second)
		s.freeze(s.voters()[:2], successor)
		s.jump(time.Minute)
		s.await("the end of the freeze", 2*rotation, func() bool { return s.charter().Number > 1 })
		if ch := s.charter(); ch.Mandate.Step.Kind != ledger.StepRenew {
			t.Error(s.describe())
		}
		s.write()
	})
}

// A driver stops when the members have the certificate, and before it has handed them the acks.
func TestCertifiedSuccessorIsCompleted(t *testing.T) {
	onStreet(t, 5, func(s *street) {
		d, successor := s.mandateFor(s.join())
		s.freeze(s.voters(), successor)
		var freezes []ident.Signed
		for _, m := range d.charter.Members[:d.charter.Quorum()] {
			freezes = append(freezes, must(d.At(m.Node).FreezeFor(s.t.Context(), s.vault, successor)))
		}
		e, link, err := d.entryFor(s.t.Context(), successor, freezes)
		check(err)
		must(d.driver().Offer(d.writer(), e, link).RunAt(s.t.Context(), d.turn.Attempt)) // and announces nothing
		s.await("the successor", rotation, func() bool { return s.charter().Number > 1 })
		if links := s.chainOf(s.vault).Successions(); links[0].Entry.CID() != e.CID() {
			t.Error("another entry has taken the place of a final one")
		}
	})
}

func TestOutsiderMakesNoNodePull(t *testing.T) {
	onStreet(t, 4, func(s *street) {
		outsider := s.join()
		err := outsider.manager.Nodes.Prepare(s.t.Context(), s.shops[0].Node.Public(), followrpc.Progress{Vault: s.vault, Charter: 9, Entries: 9})
		if !errors.Is(err, followrpc.ErrUnwilling) {
			t.Errorf("an outsider asks a member: %v", err)
		}
		err = s.shops[0].manager.Nodes.Prepare(s.t.Context(), outsider.Node.Public(), followrpc.Progress{Vault: s.vault, Charter: 1})
		if !errors.Is(err, followrpc.ErrNoLedger) {
			t.Errorf("a member asks an outsider: %v", err)
		}
	})
}

func TestWordsForTakenKeysAreLeftOut(t *testing.T) {
	ch := ledger.Charter{Members: []ledger.Member{{Operator: ident.PublicKey{1}, Vote: ident.PublicKey{2}}}}
	word := func(n byte, vote ident.PublicKey) offeredKey {
		return offeredKey{vote: vote, proof: ledger.KeyProof{Word: ident.Signed{Object: []byte{n}}}}
	}
	offered := []offeredKey{word(0, ident.PublicKey{2}), word(1, ident.PublicKey{3}), word(2, ident.PublicKey{3})}
	var chosen []byte
	for range 64 {
		words := distinctKeys(offered, ch, ledger.Server{})
		if len(words) != 1 {
			t.Fatalf("%d words", len(words))
		}
		chosen = append(chosen, words[0].Word.Object...)
	}
	slices.Sort(chosen)
	if chosen = slices.Compact(chosen); !slices.Equal(chosen, []byte{1, 2}) {
		t.Errorf("the lot has chosen %v", chosen)
	}
}
