//go:build slow

package succession

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/admission"
	"holdfast/p2p/followrpc"
)

var (
	seed   = flag.Uint64("seed", 1, "of TestSearch")
	rounds = flag.Int("rounds", 1, "in each of which TestSearch plays every event once")
)

// The invariants that the search checks, besides those of checkCharters and checkChains.
const (
	keepsAvailability = "one newcomer never costs availability"
	holdsNothingUp    = "one operator holds nothing up"
	chartersLast      = "one operator cannot use up the charters"
	undoOutlives      = "no change of members loses an undo"
	erasedStays       = "newcomers undo nothing that may be erased"
	spaceIsFreed      = "a deletion that stands frees its space"
	comesToRest       = "a calm network makes no charters"
)

// eventsOfAVault is how many events one vault lives through, two months apart.
const eventsOfAVault = 3

// search is a street on which a seed chooses what happens.
type search struct {
	*street
	random   *rand.Rand
	admitted []ledger.Server // by a quorum, or as founders
	expelled []*shop
	undone   []deletion // in time

	hasOpenRequest bool
	mischief       func() // what a liar does every few minutes; may be nil
	judged         int    // charters that checkQuorums has seen
}

// TestSearch drives the real stores, judges and drivers through accidents and lies. After each event, the vault must
// come to rest with members that all answer. The seed fixes the events, but not the keys or the order of goroutines:
//
//	go test -tags slow ./node/succession -run TestSearch -cpu 1 -seed 7 -rounds 4 -v
func TestSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(*seed, 0))
	kinds := len(new(search).events())
	for range *rounds {
		for chosen := range slices.Chunk(random.Perm(kinds), eventsOfAVault) {
			founders := []int{4, 4, 5, 7}[random.IntN(4)]
			own := rand.New(rand.NewPCG(random.Uint64(), 0))
			t.Run(fmt.Sprint(founders, " founders"), func(t *testing.T) { play(t, founders, own, chosen) })
		}
	}
}

// TestEachLie plays the lies at four founders, where each of them does the most harm.
func TestEachLie(t *testing.T) {
	for i, e := range new(search).lies() {
		t.Run(e.name, func(t *testing.T) { play(t, 4, rand.New(rand.NewPCG(*seed, 0)), []int{i}) })
	}
}

func (s *search) events() []event { return slices.Concat(s.lies(), s.accidents()) }

func play(t *testing.T, founders int, random *rand.Rand, chosen []int) {
	onStreet(t, founders, func(st *street) {
		s := &search{street: st, random: random, judged: 1}
		for _, n := range s.shops {
			s.admitted = append(s.admitted, n.server())
		}
		s.afterPass = s.watch
		for _, i := range chosen {
			e := s.events()[i]
			t.Logf("%s: %s; %s", s.now().Format(time.DateOnly), e.name, s.describe())
			e.play()
			s.settle()
			s.checkChains()
			s.checkCharters()
			s.jump(60 * day)
		}
	})
}

func (s *search) fail(invariant, format string, args ...any) {
	s.t.Helper()
	s.t.Fatalf("broken: %s: %s; %s", invariant, fmt.Sprintf(format, args...), s.describe())
}

func (s *search) anyVoterBut(other *shop) *shop {
	voters := s.honestVoters(other)
	return voters[s.random.IntN(len(voters))]
}

// watch runs whenever time has passed. Shops start and stop only in between.
func (s *search) watch() {
	s.checkQuorums()
	for _, d := range s.undone {
		if s.mayErase(d, nil) {
			s.fail(undoOutlives, "holders may erase the shards")
		}
	}
	if s.mischief != nil {
		s.mischief()
	}
}

// isFit reports whether a server runs, and would take a vote.
func (s *search) isFit(server ledger.Server) bool {
	n := s.shopOf(server.Node)
	isWilling := n.isUp() && n.willing(s.vault) == nil
	return isWilling && n.server().Same(server) && !slices.Contains(s.expelled, n)
}

// checkQuorums judges the new charters that have raised the quorum. The story goes on after such a fault, which would hide others.
func (s *search) checkQuorums() {
	all := s.chainOf(s.vault).Since(s.vault)
	for ; s.judged < len(all); s.judged++ {
		prev, next := all[s.judged-1], all[s.judged]
		if next.Quorum() <= prev.Quorum() {
			continue
		}
		for _, m := range prev.Members {
			if n := s.shopOf(m.Node); !n.isUp() || n.side.Load() != 0 {
				s.t.Errorf("broken: %s: charter %d raises the quorum while %s is missing", keepsAvailability, next.Number, m.Name)
			}
		}
		if !slices.ContainsFunc(next.Candidates, s.isFit) {
			s.t.Errorf("broken: %s: charter %d raises the quorum without a second candidate", keepsAvailability, next.Number)
		}
	}
}

// unwell counts the members that are to go, and the holders that are to be expelled.
func (s *search) unwell() (n int) {
	ch := s.charter()
	for _, m := range ch.Members {
		if !s.isFit(m.Server()) {
			n++
		}
	}
	for _, out := range s.expelled {
		if ch.Admits(out.Operator.Public()) {
			n++
		}
	}
	return n
}

// stepLimit is the time that the guarantees state for a step: the absence, the trash, an open request, and two
// rotations for a newcomer's admission and the step itself.
func (s *search) stepLimit() time.Duration {
	limit := absentAfter + 2*trashTime + 2*time.Duration(len(s.charter().Members)+1)*turn
	if s.hasOpenRequest {
		limit += absentAfter
	}
	return limit
}

// lacksHolder reports whether a member says that a removal waits for a newcomer. A candidate already holds shards, so it
// does not make up for the holder that goes.
func (s *search) lacksHolder() bool {
	awaitsNewcomer := func(step followrpc.DueStep) bool {
		return step.Kind == ledger.StepExpel && step.Obstacle == ledger.AwaitsNewcomer
	}
	return slices.ContainsFunc(s.running(), func(n *shop) bool { return slices.ContainsFunc(n.manager.Due(s.vault), awaitsNewcomer) })
}

// awaitHealth waits until all members answer and want to stay. As the alarms advise, the operators admit one
// newcomer for a step, if no candidate could take a vote or too few holders would be left.
func (s *search) awaitHealth() {
	s.t.Helper()
	for unwell := s.unwell(); unwell > 0; unwell = s.unwell() {
		hasReturned := func(c ledger.Server) bool { return admission.HasVoted(s.chainOf(s.vault), c.Operator) }
		hasCandidate := slices.ContainsFunc(slices.DeleteFunc(slices.Clone(s.charter().Candidates), hasReturned), s.isFit)
		hasAdmitted := false
		limit := s.stepLimit()
		for waited := time.Duration(0); s.unwell() >= unwell; waited += turn / 3 {
			needsNewcomer := !hasCandidate || s.lacksHolder()
			if needsNewcomer && !hasAdmitted {
				s.newcomer()
				hasAdmitted = true
			}
			if waited > limit {
				s.fail(holdsNothingUp, "no step within %v", limit)
			}
			s.pass(turn / 3)
		}
	}
	for _, out := range s.expelled {
		if out.isUp() {
			out.stop()
		}
	}
}

// rest waits until the members have nothing more to do.
func (s *search) rest() {
	s.t.Helper()
	for tries, number := 0, int64(0); number != s.charter().Number; tries++ {
		if tries > 6 {
			s.fail(comesToRest, "the members go on")
		}
		number = s.charter().Number
		s.pass(absentAfter/servePart + time.Duration(len(s.charter().Members)+1)*turn)
	}
}

func (s *search) settle() {
	s.t.Helper()
	s.awaitHealth()
	s.rest()
	s.write()
}

func (s *search) checkCharters() {
	s.t.Helper()
	all := s.chainOf(s.vault).Since(s.vault)
	for i, ch := range all {
		for _, server := range ch.Servers() {
			if !slices.ContainsFunc(s.admitted, server.Same) {
				s.t.Fatalf("charter %d names a server of %s that no quorum has admitted", ch.Number, server.Name)
			}
		}
		for _, holder := range all[max(i-1, 0)].Holders() {
			wasExpelled := slices.ContainsFunc(s.expelled, func(n *shop) bool { return n.Operator.Public() == holder })
			if !ch.Admits(holder) && !wasExpelled {
				s.t.Fatalf("charter %d takes the shards from operator %s", ch.Number, holder.Short())
			}
		}
		if got, want := protectionOf(ch), protectionOf(all[0]); got != want {
			s.t.Fatalf("charter %d has %s instead of %s", ch.Number, got, want)
		}
	}
}

func protectionOf(ch ledger.Charter) string {
	return fmt.Sprint(ch.Faults(), ch.Owner, ch.Identity, ch.Code, ch.Retention, ch.Cooling, ch.Trash, ch.Follow, ident.SumRaw([]byte(ch.Recipient)))
}
