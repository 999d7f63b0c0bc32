package member

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// A device hands out a certified snapshot while the next charter comes into force, which begins below it.
// However close the two are, the snapshot is void, and the lane goes on under the new charter.
func TestAdoptedWhileACharterComes(t *testing.T) {
	t.Parallel()
	s := newSolo(t)
	s.run(s.lane, s.lane.Snapshot("before", 1))
	lost, voted := s.lane.Snapshot("lost", 1), s.lane.Snapshot("voted for", 1)
	late := s.vault.LinkOf(lost, 0, 1, 2, 3)
	next := s.vault.Succeed(s.owner, s.vault.Next(nil), false, s.lane)
	id := s.vault.ID()

	var all sync.WaitGroup
	errs := make([]error, 3)
	s.store.group.turn.Lock()
	for i, f := range []func() error{
		func() error { return s.store.Adopt(id, ident.PublicKey{}, next) },
		func() error { return s.store.Adopt(id, ident.PublicKey{}, late) },
		func() error { _, err := s.store.Propose(id, voted.Proposal, voted.Signed, voted.Body); return err },
	} {
		all.Go(func() { errs[i] = f() })
		s.store.group.waitFor(i + 1)
	}
	s.store.group.turn.Unlock()
	all.Wait()
	if errs[0] != nil || !errors.Is(errs[1], ledger.ErrVoid) || !errors.Is(errs[2], ledger.ErrCharter) {
		t.Errorf("the charter: %v; the snapshot: %v; a vote: %v", errs[0], errs[1], errs[2])
	}
	s.run(s.lane, s.lane.Snapshot("after", 1))
}

// When a charter is on the disk, what was voted for under the one before is forgotten. Who shows such a
// vote before this node has gone over costs it no votes.
func TestVotesOfACharterThatEnds(t *testing.T) {
	t.Parallel()
	s := newSolo(t)
	s.run(s.lane, s.lane.Snapshot("before", 1))
	voted := s.lane.Snapshot("voted for", 1)
	id := s.vault.ID()
	if _, err := s.store.Propose(id, voted.Proposal, voted.Signed, voted.Body); err != nil {
		t.Fatal(err)
	}
	late := s.vault.Link(voted)
	next := s.vault.Succeed(s.owner, s.vault.Next(nil), false, s.lane)

	v := s.store.vaults[id]
	var all sync.WaitGroup
	var charter, snapshot error
	v.held.mu.Lock() // it goes over when this is free
	all.Go(func() { charter = s.store.Adopt(id, ident.PublicKey{}, next) })
	for written := 0; written == 0; {
		links, err := s.store.Successions(id, 2)
		if written = len(links); err != nil {
			t.Fatal(err)
		}
	}
	all.Go(func() { snapshot = s.store.Adopt(id, ident.PublicKey{}, late) })
	s.store.group.waitFor(1)
	v.held.mu.Unlock()
	all.Wait()
	if charter != nil || !errors.Is(snapshot, ledger.ErrVoid) {
		t.Errorf("the charter: %v; the snapshot: %v", charter, snapshot)
	}
	s.run(s.lane, s.lane.Snapshot("after", 1))
}

// A charter leaves a node out while it is asked something as a member: it refuses, and goes on.
func TestAskedWhileItIsLeftOut(t *testing.T) {
	t.Parallel()
	s := newSoloOf(t, 5)
	without := s.vault.Next(func(c *ledger.Charter) {
		c.Members = slices.DeleteFunc(c.Members, func(m ledger.Member) bool { return m.Operator == s.cfg.Operator })
	})
	next, id := s.vault.Succeed(s.owner, without, false, s.lane), s.vault.ID()
	asked := false
	s.store.cfg.Now = func() time.Time {
		if !asked {
			asked = true
			if err := s.store.Adopt(id, ident.PublicKey{}, next); err != nil {
				t.Error(err)
			}
		}
		return ledgertest.Start()
	}
	if _, err := s.store.Heads(id, [16]byte{}); !errors.Is(err, ledger.ErrNotMember) {
		t.Error(err)
	}
}

// The same where the charter shares its flush with another change: until this node has gone over,
// nothing that was read counts as judged.
func TestAdoptedWhileACharterSharesItsFlush(t *testing.T) {
	t.Parallel()
	s := newSolo(t)
	s.run(s.lane, s.lane.Snapshot("before", 1))
	late := s.vault.LinkOf(s.lane.Snapshot("lost", 1), 0, 1, 2, 3)
	next := s.vault.Succeed(s.owner, s.vault.Next(nil), false, s.lane)
	id := s.vault.ID()
	v := s.store.vaults[id]

	var all sync.WaitGroup
	var charter, snapshot error
	flushed := make(chan struct{})
	s.store.group.turn.Lock()
	for i, f := range []func(){
		func() { _ = v.write(func(index) error { return nil }) },
		func() {
			_ = s.store.group.do(s.store, &change{apply: func(*bolt.Tx) error { return nil }, written: func() {
				v.held.mu.Lock() // it goes over when this is free
				close(flushed)
			}})
		},
		func() { charter = s.store.Adopt(id, ident.PublicKey{}, next) },
	} {
		all.Go(f)
		s.store.group.waitFor(i + 1)
	}
	s.store.group.turn.Unlock()
	<-flushed
	all.Go(func() { snapshot = s.store.Adopt(id, ident.PublicKey{}, late) })
	s.store.group.waitFor(1)
	v.held.mu.Unlock()
	all.Wait()
	if charter != nil || !errors.Is(snapshot, ledger.ErrVoid) {
		t.Errorf("the charter: %v; the snapshot: %v", charter, snapshot)
	}
	s.run(s.lane, s.lane.Snapshot("after", 1))
}
