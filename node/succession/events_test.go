//go:build slow

package succession

import (
	"time"
)

// This file holds the accidents of the search, and what honest people do.

type event struct {
	name string
	play func()
}

func (s *search) accidents() []event {
	return []event{
		{"a newcomer", func() { s.newcomer() }},
		{"two newcomers", func() { s.newcomer(); s.newcomer() }},
		{"a death", s.death},
		{"as many deaths as the vault bears", s.deaths},
		{"a short holiday", func() { s.holiday(absentAfter / 2) }},
		{"a long holiday", func() { s.holiday(replaceLimit) }},
		{"a split", s.split},
		{"a rebuild", s.rebuilt},
		{"a thief with saved keys", func() { s.rebuild(s.anyVoter()) }},
		{"skewed clocks and a death", s.skewed},
		{"a small disk and a death", s.smallDisk},
		{"a drain", s.drain},
		{"a removal", func() { s.remove(s.anyVoter()) }},
		{"a driver that freezes some and dies", s.freezer},
		{"restarts during a replacement", s.restarts},
		{"an owner who leaves a request open", s.ownerAway},
		{"a deletion that stands", s.deletionStands},
		{"an undo after changes", s.undoAfterChanges},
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

func (s *search) death() { s.anyVoter().stop() }

func (s *search) drain() { s.anyVoter().drain() }

// departure takes a voter out in one of the three ways, and lets the vault come to rest.
func (s *search) departure(n *shop) {
	switch s.random.IntN(3) {
	case 0:
		n.stop()
	case 1:
		n.drain()
	default:
		s.remove(n)
	}
	s.awaitHealth()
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

func (s *search) remove(out *shop) {
	for _, n := range s.running() {
		if n != out {
			n.expel(out)
		}
	}
	s.expelled = append(s.expelled, out)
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

func (s *search) ownerAway() {
	s.request(s.backUp(1))
	s.hasOpenRequest = true
	s.departure(s.anyVoter())
	s.hasOpenRequest = false
}

// deletionStands has the owner try an undo long after the trash time, when newcomers have only just heard of the deletion.
func (s *search) deletionStands() {
	d := s.delete(s.request(s.backUp(1)))
	s.show(d)
	s.pass(2 * trashTime)
	if !s.mayErase(d, nil) {
		s.fail(spaceIsFreed, "after two trash times")
	}
	s.departure(s.anyVoter())
	s.pass(turn)
	if words := s.undo(d, nil); words > s.charter().Faults() {
		s.fail(erasedStays, "%d members sign its undo", words)
	}
	s.pass(2 * trashTime)
	if !s.mayErase(d, nil) {
		s.fail(spaceIsFreed, "after an undo that came too late")
	}
}

// undoAfterChanges changes the members as fast as they allow, and undoes a deletion late in its trash time.
func (s *search) undoAfterChanges() {
	s.newcomer()
	s.newcomer()
	s.rest()
	d := s.delete(s.request(s.backUp(1)))
	s.show(d)
	for range 2 {
		s.drain()
		s.pass(trashTime / 3)
	}
	liar := s.anyVoter()
	if words := s.undo(d, liar); words < s.charter().Quorum() {
		s.fail(undoOutlives, "only %d honest members sign it", words)
	}
	s.undone = append(s.undone, d)
}
