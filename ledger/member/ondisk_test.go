package member

import (
	"runtime"
	"strings"
	"sync"
	"testing"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// whileWritten asks for something, and for a second thing as soon as readers see the change that the
// first one has made. It reports whether the second was answered before that change was on the disk.
func (s *solo) whileWritten(first, second func() error) (early bool) {
	s.t.Helper()
	var all sync.WaitGroup
	errs := make([]error, 3)
	answered := make(chan error, 1)
	seen := change{apply: func(tx *bolt.Tx) error {
		tx.OnCommit(func() {
			go func() { answered <- second() }()
			for stacks := make([]byte, 1<<20); len(answered) == 0 && !strings.Contains(string(stacks[:runtime.Stack(stacks, true)]), "[chan receive]:\nholdfast/internal/system/mapped.(*DB).View"); {
				runtime.Gosched()
			}
			early = len(answered) > 0
		})
		return nil
	}}
	s.store.group.turn.Lock()
	all.Go(func() { errs[0] = first() })
	s.store.group.waitFor(1)
	all.Go(func() { errs[1] = s.store.group.do(s.store, &seen) })
	s.store.group.waitFor(2)
	s.store.group.turn.Unlock()
	all.Wait()
	errs[2] = <-answered
	for _, err := range errs {
		if err != nil {
			s.t.Fatal(err)
		}
	}
	return early
}

// Law: nothing is promised or told of what is not on the disk yet, also to who asks a second time while
// the first answer is being written. Other tests do not run meanwhile: it looks for who waits.
func TestAnswersAreOnTheDisk(t *testing.T) {
	s := newSolo(t)
	id, step := s.vault.ID(), s.lane.Snapshot("one", 1)
	vote := func() error { _, err := s.store.Propose(id, step.Proposal, step.Signed, step.Body); return err }
	ack := func() error { _, err := s.store.Certify(id, s.vault.Certificate(step)); return err }
	heads := func() error { _, err := s.store.Heads(id, [16]byte{}); return err }
	request := s.vault.Request(s.vault.Owner, ledger.RequestRelease, step.Entry.CID())
	ask := func() error { return s.store.Request(id, request, ident.Signed{}) }
	cases := func() error { _, err := s.store.Cases(id, ident.CID{}, 0); return err }
	for _, c := range []struct {
		name          string
		first, second func() error
	}{
		{"a vote", vote, vote},
		{"an ack", ack, ack},
		{"a request", ask, cases},
		{"heads", func() error {
			s.lane.Advance(step)
			next := s.lane.Snapshot("two", 1)
			_, err := s.store.Propose(id, next.Proposal, next.Signed, next.Body)
			return err
		}, heads},
	} {
		if s.whileWritten(c.first, c.second) {
			t.Errorf("%s: told before it was on the disk", c.name)
		}
	}
}
