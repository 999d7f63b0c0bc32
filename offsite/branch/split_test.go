package branch_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/offsite/branch"
)

// machine is all that a rollback sets back.
type machine struct {
	vault   ledgertest.Vault
	owner   ledgertest.Lane
	devices [2]ledgertest.Lane
	history []ident.CID
}

// story is a machine, and a copy that forgets nothing.
type story struct {
	machine
	t       testing.TB
	now     time.Time
	first   ledger.Chain
	entries []branch.Entry
	links   [][]byte
}

func newStory(t testing.TB) *story {
	s := &story{t: t, now: ledgertest.Start()}
	s.vault = *ledgertest.NewVault("shop", 4)
	s.owner = *s.vault.OwnerLane()
	for i := range s.devices {
		s.devices[i] = *s.vault.Lane(ledgertest.Key(fmt.Sprint("device ", i)))
	}
	var err error
	if s.first, err = ledger.NewChain(s.vault.Signed); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *story) add(lane *ledgertest.Lane, kind ledger.Kind, body []byte) ledgertest.Step {
	s.now = s.now.Add(time.Minute)
	e := lane.Draft(kind, body)
	e.Clock = ledger.Millis(s.now)
	if kind == ledger.KindSnapshot {
		e.Source[0] = 1
	}
	step := lane.Sign(e, body)
	lane.Advance(step)
	s.entries = append(s.entries, branch.Entry{Entry: step.Entry, Time: s.now})
	s.history = append(slices.Clip(s.history), step.Entry.CID())
	return step
}

func (s *story) backUp() {
	for i := range s.devices {
		s.add(&s.devices[i], ledger.KindSnapshot, []byte(s.now.String()))
	}
}

func (s *story) renew() {
	next := s.vault.Next(func(c *ledger.Charter) { c.Created = ledger.Millis(s.now) })
	draft := s.owner.Succession(ledger.CharterBody{Charter: next, Freezes: s.vault.Freezes(&s.owner, &s.devices[0], &s.devices[1])})
	file, err := s.vault.Final(s.add(&s.owner, ledger.KindCharter, draft.Body)).Encode()
	if err != nil {
		s.t.Fatal(err)
	}
	s.links = append(s.links, file)
	s.vault.GoOver(next)
}

func (s *story) split() branch.Fork {
	var charters branch.Charters
	charters.Include(s.first)
	for _, file := range slices.Backward(s.links) {
		charters.Offer(file)
	}
	charters.Settle()
	return branch.Split(&charters, s.entries)
}

func (s *story) wantBranch(f branch.Fork, history []ident.CID) {
	s.t.Helper()
	for _, e := range s.entries {
		if want := slices.Contains(history, e.CID()); f.Has(e.CID()) != want {
			s.t.Fatalf("the %s at height %d belongs to the branch: %t", e.Kind, e.Height, want)
		}
	}
}

func TestEveryHistoryIsABranchAndARenewalClosesTheOthers(t *testing.T) {
	for seed := range uint64(12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, random := newStory(t), rand.New(rand.NewPCG(seed, 0))
			s.backUp()
			var images []machine
			var histories [][]ident.CID
			for round := range 3 {
				if round > 0 {
					s.machine = images[random.IntN(len(images))]
				}
				for range 1 + random.IntN(3) {
					images = append(images, s.machine)
					if random.IntN(4) == 0 {
						s.renew()
					}
					s.backUp()
				}
				histories = append(histories, s.history)
			}
			for _, history := range histories {
				f, err := s.split().Named(history[len(history)-1].Hex())
				if err != nil || len(f.All) != len(histories) {
					t.Fatalf("%d branches: %v", len(f.All), err)
				}
				s.wantBranch(f, history)
			}
			if f := s.split(); !f.IsOpen() {
				s.wantBranch(f, s.history)
			}
			s.renew()
			s.wantBranch(s.split(), s.history)
			if f := s.split(); f.IsOpen() || len(f.Later()) > 0 {
				t.Fatal("the renewal has settled nothing")
			}
		})
	}
}

func TestLostEntriesAndWrongClocksMakeNoBranch(t *testing.T) {
	s := newStory(t)
	for range 2 {
		s.backUp()
		s.backUp()
		s.now = s.now.Add(-time.Hour)
		s.backUp()
		s.renew()
	}
	all := s.entries
	for lost := range all {
		s.entries = slices.Delete(slices.Clone(all), lost, lost+1)
		s.wantBranch(s.split(), s.history)
	}
}

func FuzzCharters(f *testing.F) {
	s := newStory(f)
	s.renew()
	f.Add(s.links[0])
	f.Fuzz(func(t *testing.T, file []byte) {
		var charters branch.Charters
		charters.Include(s.first)
		charters.Offer(file)
		for _, l := range charters.Settle() {
			if _, _, ok := charters.Certified(s.history[0], file); !ok || l.Entry.CID() != s.history[0] {
				t.Fatal("a charter that no quorum has put in force")
			}
		}
	})
}
