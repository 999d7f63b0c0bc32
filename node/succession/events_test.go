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
)

var (
	seed  = flag.Uint64("seed", 1, "of TestYears")
	years = flag.Int("years", 1, "that TestYears plays")
)

// search is a street on which a seed chooses what happens.
type search struct {
	*street
	random   *rand.Rand
	admitted []ledger.Server // by a quorum, or as founders
	expelled []*shop
}

// TestYears plays an event every two months. After each, the vault must come to rest with members that all answer.
// The seed fixes the events, but not the keys or the order of goroutines:
//
//	go test -tags slow ./node/succession -run TestYears -seed 7 -years 4 -v
func TestYears(t *testing.T) {
	random := rand.New(rand.NewPCG(*seed, 0))
	onStreet(t, []int{4, 5, 7}[random.IntN(3)], func(st *street) {
		s := &search{street: st, random: random}
		for _, n := range s.shops {
			s.admitted = append(s.admitted, n.server())
		}
		events := s.events()
		for range 6 * *years {
			s.keepSpares()
			e := events[random.IntN(len(events))]
			t.Logf("%s: %s; %s", s.now().Format(time.DateOnly), e.name, s.describe())
			e.play()
			s.settle()
			s.checkInvariants()
			s.jump(60 * day)
		}
	})
}

type event struct {
	name string
	play func()
}

func (s *search) events() []event {
	return []event{
		{"a death", func() { s.anyVoter().stop() }},
		{"as many deaths as the vault bears", s.deaths},
		{"a short holiday", func() { s.holiday(absentAfter / 2) }},
		{"a long holiday", func() { s.holiday(replaceLimit) }},
		{"a split", s.split},
		{"a rebuild", s.rebuilt},
		{"a thief with saved keys", func() { s.rebuild(s.anyVoter()) }},
		{"an operator with puppets", s.puppets},
		{"skewed clocks and a death", s.skewed},
		{"a small disk and a death", s.smallDisk},
		{"a drain", func() { s.anyVoter().drain() }},
		{"a removal", s.removal},
		{"a driver that freezes some and dies", s.freezer},
		{"restarts during a replacement", s.restarts},
	}
}

func (s *search) anyVoter() *shop {
	voters := s.voters()
	return voters[s.random.IntN(len(voters))]
}

// minority returns as many voters as the vault can do without.
func (s *search) minority() []*shop {
	voters := s.voters()
	s.random.Shuffle(len(voters), func(i, j int) { voters[i], voters[j] = voters[j], voters[i] })
	return voters[s.charter().Quorum():]
}

func (s *search) newcomer() *shop {
	n := s.welcome()
	s.admitted = append(s.admitted, n.server())
	return n
}

// keepSpares has the operators find newcomers, whenever no candidate waits that has never voted.
func (s *search) keepSpares() {
	spares := func() (n int) {
		for _, shop := range s.running() {
			_, noLedger := shop.manager.chain(s.t.Context(), s.vault)
			if s.isCandidate(shop) && noLedger != nil && !shop.full.Load() {
				n++
			}
		}
		return n
	}
	if spares() > 0 {
		return
	}
	for range 6 {
		s.newcomer()
	}
	s.await("the newcomers", 2*rotation, func() bool { return spares() > 0 })
	s.settle()
}

func (s *search) deaths() {
	for _, n := range s.minority() {
		n.stop()
	}
	s.write()
}

func (s *search) holiday(d time.Duration) {
	n := s.anyVoter()
	n.stop()
	s.write()
	s.pass(d)
	n.start()
	if d < absentAfter && !s.votes(n) {
		s.t.Fatalf("%s has lost its vote after %v", n.Name, d)
	}
}

func (s *search) split() {
	cut := s.minority()
	for _, n := range cut {
		n.side.Store(1)
	}
	s.write()
	s.pass(time.Duration(s.random.Int64N(int64(2 * replaceLimit))))
	for _, n := range cut {
		n.side.Store(0)
	}
}

func (s *search) rebuilt() {
	n := s.anyVoter()
	s.rebuild(n)
	s.pass(time.Duration(s.random.Int64N(int64(replaceLimit))))
	s.admit(n, s.running())
	s.admitted = append(s.admitted, n.server())
}

func (s *search) puppets() {
	liar := s.anyVoter()
	puppets := []*shop{s.join(), s.join()}
	for _, n := range puppets {
		s.admit(n, append(puppets, liar))
	}
	victim := s.anyVoter()
	liar.expel(victim)
	s.stays("one operator wants it", 2*rotation)
	liar.admit(victim.server())
	for _, n := range puppets {
		n.stop()
	}
}

func (s *search) skewed() {
	for _, n := range s.running() {
		n.skew.Store(s.random.Int64N(int64(8*time.Minute)) - int64(4*time.Minute))
		n.changes.Report()
	}
	s.anyVoter().stop()
	s.settle()
	for _, n := range s.running() {
		n.skew.Store(0)
		n.changes.Report()
	}
}

func (s *search) smallDisk() {
	small := s.newcomer()
	small.full.Store(true)
	s.anyVoter().stop()
	s.settle()
	if s.votes(small) {
		s.t.Fatalf("%s votes without room", small.Name)
	}
}

func (s *search) removal() {
	out := s.anyVoter()
	for _, n := range s.running() {
		if n != out {
			n.expel(out)
		}
	}
	s.expelled = append(s.expelled, out)
	s.await("the expulsion", 3*rotation, func() bool { return !s.charter().Admits(out.Operator.Public()) })
	out.stop()
}

func (s *search) freezer() {
	n := s.join()
	s.admitted = append(s.admitted, n.server())
	d, successor := s.mandateFor(n)
	s.freeze(s.voters()[s.random.IntN(len(s.voters())):], successor)
	s.shopOf(d.Self.Node).stop()
	s.jump(time.Duration(s.random.IntN(2)) * 2 * day)
}

func (s *search) restarts() {
	s.anyVoter().stop()
	for range 8 {
		s.pass(time.Duration(s.random.Int64N(int64(absentAfter / 3))))
		n := s.anyVoter()
		n.stop()
		n.start()
	}
}

// settle waits until all members answer and want to stay, and the members have nothing more to do.
func (s *search) settle() {
	s.t.Helper()
	healthy := func() bool {
		voters := s.voters()
		return len(voters) == len(s.charter().Members) && !slices.ContainsFunc(voters, func(n *shop) bool { return n.draining.Load() })
	}
	s.await("members that all answer", 4*replaceLimit, healthy)
	for tries, number := 0, int64(0); number != s.charter().Number; tries++ {
		if tries > 6 {
			s.t.Fatalf("the members do not stop making charters; %s", s.describe())
		}
		number = s.charter().Number
		s.pass(absentAfter/servePart + time.Duration(len(s.charter().Members)+1)*turn)
	}
	s.write()
}

func (s *search) checkInvariants() {
	s.t.Helper()
	s.checkChains()
	chain := s.chainOf(s.vault)
	all := chain.Since(s.vault)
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
