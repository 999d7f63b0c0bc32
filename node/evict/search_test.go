//go:build slow

package evict

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
	"holdfast/node/nodetest"
)

// story is a world, and a model of what its operator has been promised. The model knows the true time.
type story struct {
	*world
	random *rand.Rand
	told   []string

	noticed, confirmed bool
	written            bool          // since the notice, where this node could learn of it
	ran                time.Duration // since the notice or the confirmation, with a trusted clock
	mayErase           bool
}

func (s *story) span() time.Duration {
	spans := []time.Duration{time.Minute, time.Hour, day, 6 * day, 29 * day, 59 * day, 400 * day}
	return spans[s.random.IntN(len(spans))]
}

func (s *story) run() {
	d := min(s.span(), 59*day)
	if s.doubt == nil {
		s.ran += d
	}
	s.mayErase = s.mayErase || s.confirmedFor(LeastTrash)
	s.pass(d)
	s.noteUnseen()
}

func (s *story) confirmedFor(d time.Duration) bool { return s.confirmed && s.ran >= d }

// noteUnseen follows a look at the other members.
func (s *story) noteUnseen() {
	hasLearned := s.others == honest && s.Lane.Height > s.Of(s.Vault.ID()).Mark.Heights[s.Lane.Key.Public().String()]
	if hasLearned && s.stage() == StageNotice {
		s.t.Fatalf("a backup that the members show has not cancelled the notice: %q", s.told)
	}
}

func (s *story) giveNotice() {
	if !s.Of(s.Vault.ID()).Stands() && s.order(GiveNotice) == nil {
		s.noticed, s.confirmed, s.written, s.ran = true, false, false, 0
	}
}

func (s *story) confirm() {
	if s.Of(s.Vault.ID()).Evicted() || s.order(Confirm) != nil {
		return
	}
	if !s.noticed || s.ran < ledger.Notice || s.written || s.doubt != nil {
		s.t.Fatalf("confirmed after %v (notice %v, written %v, clock %v): %q", s.ran, s.noticed, s.written, s.doubt, s.told)
	}
	s.confirmed, s.ran = true, 0
}

func (s *story) cancel() {
	_ = s.order(Cancel)
	s.noticed, s.confirmed = false, false
}

func (s *story) backUp() {
	if s.confirmed {
		return // every certificate of the fixture is dated before the confirmation
	}
	isSeen := len(s.unseen) == 0 && s.random.IntN(2) == 0
	s.write(s.Lane.Snapshot(fmt.Sprint(s.Lane.Height), 1), isSeen)
	s.written = s.written || isSeen
}

// jump sets the clock. A node that restarts cannot know that, and one that runs may not notice.
func (s *story) jump() {
	s.Clock.Advance(s.span() * time.Duration(s.random.IntN(4)-1))
	switch s.random.IntN(3) {
	case 0:
		s.doubt = ledger.ErrClockDoubt
	case 1:
		s.reboot()
	}
}

func (s *story) reboot() {
	s.doubt = nil
	s.restart()
}

// message is a repair that arrives, or is refused.
func (s *story) message() {
	_ = nodetest.Put(s.t.Context(), s.StewardSession(), [16]byte{}, s.Certified, 3)
}

func (s *story) check() {
	shelf, trash := s.count()
	r := s.Of(s.Vault.ID())
	switch {
	case r.Stands() && !s.noticed:
		s.t.Fatalf("an eviction stands without the operator's notice: %q", s.told)
	case r.Evicted() && !s.confirmed:
		s.t.Fatalf("the vault is evicted without a confirmation: %q", s.told)
	case shelf+trash < len(s.Kept) && !s.mayErase:
		s.t.Fatalf("a shard is erased before its trash time: %q", s.told)
	}
}

func TestNothingStartsOrShortensAnEviction(t *testing.T) {
	t.Parallel()
	random, reached := rand.New(rand.NewPCG(seeded.Seed(t), 0)), map[Stage]int{}
	for range 40 {
		s := &story{world: newWorld(t), random: random}
		events := []struct {
			name   string
			weight int
			happen func()
		}{
			{"run", 12, s.run}, {"notice", 4, s.giveNotice}, {"confirm", 8, s.confirm}, {"cancel", 1, s.cancel},
			{"backup", 1, s.backUp}, {"jump", 5, s.jump}, {"restart", 3, s.reboot}, {"message", 2, s.message},
			{"members", 3, func() { s.others = conduct(random.IntN(3)) }},
		}
		var deck []int
		for i, e := range events {
			for range e.weight {
				deck = append(deck, i)
			}
		}
		for step := 0; step < 120 && !s.mayErase; step++ {
			e := events[deck[random.IntN(len(deck))]]
			s.told = append(s.told, e.name)
			e.happen()
			s.check()
			if shelf, _ := s.count(); e.name == "run" && !s.confirmed && !s.mayErase && shelf < len(s.Kept) {
				t.Fatalf("a shard is off the shelf without a confirmation: %q", s.told)
			}
			reached[s.stage()]++
		}
	}
	for _, stage := range []Stage{StageNotice, StageTrash, StageErased, StageCancelled, StageWithdrawn} {
		if reached[stage] == 0 {
			t.Errorf("no story reaches the stage %q: %v", stage, reached)
		}
	}
}
