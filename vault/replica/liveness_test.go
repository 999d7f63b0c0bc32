//go:build slow

package replica

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault/local"
)

var (
	schedules = flag.Int("schedules", 6, "how many schedules TestNoLiarStopsTheWriter plays")
	firstSeed = flag.Int("seed", 0, "the seed of the first of them")
)

// patience is how many runs may fail in a row while all honest members are up.
const patience = 3

// One member lies by a random plan. At first honest members fail too, and the writer dies and loses files.
func TestNoLiarStopsTheWriter(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*schedules; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(uint64(seed), 0))
			onStage(t, r.IntN(3) == 0, func(s *stage) {
				l := s.lies(r.IntN(4))
				s.tell("member %d lies", l.i)
				for n := range 3 {
					s.locked(func() {
						l.other(n).skew = pick(r, 0, 0, 0, -3*time.Second, 3*time.Second, -4*time.Minute, 4*time.Minute)
						l.other(n).delay = time.Duration(1+r.IntN(40))*time.Millisecond + pick(r, 0, 0, 0, 0, time.Second, 7*time.Second)
					})
				}
				for range 1 + r.IntN(4) {
					s.troubledRun(r, l)
				}
				s.tell("all honest members are up")
				for range pick(r, 1, 1, 2) {
					s.mustAppend(l, anyPlan(r))
				}
			})
		})
	}
}

// troubledRun is a run in which anything may fail.
func (s *stage) troubledRun(r *rand.Rand, l *liar) {
	ctx, cancel := context.WithTimeout(s.t.Context(), pick(r, time.Hour, time.Hour, time.Duration(r.IntN(300))*time.Millisecond))
	defer cancel()
	l.begin(anyPlan(r))
	s.locked(func() {
		s.unheld = r.IntN(4) == 0
		for n := range 3 {
			l.other(n).meddle = anyOutage(r, l.other(n))
		}
	})
	_ = s.run(ctx) // it is in the story
	s.mend(l)
	for _, path := range []string{s.home.Cache, (&Replica{Home: s.home, Profile: local.Profile{Name: "shop"}, charter: s.vault.Charter}).DraftPath(s.lane.Public())} {
		if r.IntN(5) == 0 {
			s.tell("the writer loses %s: %v", path, os.RemoveAll(path))
		}
	}
	time.Sleep(pick(r, time.Second, time.Minute, time.Hour))
}

// anyOutage cuts a member off for some of its questions. It refuses or hangs, before it acts or after.
func anyOutage(r *rand.Rand, c *seat) func(context.Context, question) (any, error) {
	from, lasts, acts, hangs, asked := r.IntN(6), pick(r, 0, 1, 2, 1000, 1000), r.IntN(3) == 0, r.IntN(2) == 0, 0
	only := pick(r, "", "", "", ledgerrpc.Propose, ledgerrpc.Certify)
	return func(ctx context.Context, q question) (any, error) {
		var away bool
		c.stage.locked(func() { away, asked = asked >= from && asked < from+lasts, asked+1 })
		if only != "" {
			away = lasts > 0 && (q.verb == only || q.verb == ledgerrpc.Adopt)
		}
		if !away {
			return q.answer(c.store)
		}
		if acts {
			_, _ = q.answer(c.store) // the answer is lost
		}
		if hangs {
			bg.Sleep(ctx, 5*time.Minute)
		}
		return nil, ledgerrpc.ErrPaused
	}
}

// mustAppend fails unless one of a few runs appends. Before each, the slowest clock passes the fastest.
func (s *stage) mustAppend(l *liar, plan map[ledgerrpc.Verb][]lie) {
	for failed := range patience {
		if failed == patience-1 {
			s.catchUp(l)
		}
		time.Sleep(ledger.ClockSkew)
		l.begin(plan)
		if s.run(s.t.Context()) == nil {
			return
		}
	}
	s.t.Errorf("%d runs have failed with all honest members up", patience)
}

// catchUp has honest members fetch the entries that they lack from each other, as nodes do.
func (s *stage) catchUp(l *liar) {
	id := s.vault.ID()
	for n := range 9 {
		if l.at(n/3).Height <= l.at(n).Height {
			continue
		}
		from, to := l.other(n/3).store, l.other(n).store
		for _, p := range must(from.Links(id, s.lane.Public(), l.at(n).Height+1, ledgerrpc.MaxLinks)) {
			link := must(ledger.ParseLink(p))
			link.Body = must(from.Body(id, must(ledger.ParseEntry(link.Entry)).Body))
			s.tell("%d catches up: %v", l.other(n).i, to.Adopt(id, ident.PublicKey{}, link))
		}
	}
}

// Anybody can hand a member an attempt that the writer has signed. With one that was too early when it was
// signed, a liar raises an honest member's floor in the midst of a run, and has the writer sign the next.
func TestReplayedAttemptsBlockNoLane(t *testing.T) {
	t.Parallel()
	ahead := refuses(ledger.ErrAttempt, fromNow(9*time.Minute))
	ages := map[string]func(turn int) time.Duration{
		"one of the future": func(turn int) time.Duration { return []time.Duration{-time.Minute, 9 * time.Minute}[min(turn, 1)] },
		"many of the past":  func(turn int) time.Duration { return time.Duration(turn-10) * time.Minute },
	}
	for name, age := range ages {
		t.Run(name, func(t *testing.T) {
			onStage(t, false, func(s *stage) {
				l, noVote := s.lies(3), []lie{refuses(ledger.ErrAttempt, above(0))}
				var floors []lie
				for turn := range 9 {
					floors = append(floors, refuses(ledger.ErrAttempt, fromNow(age(turn))))
				}
				l.begin(map[ledgerrpc.Verb][]lie{ledgerrpc.Propose: noVote, ledgerrpc.Report: floors})
				s.locked(func() {
					for n := range 3 {
						l.other(n).meddle = func(_ context.Context, q question) (any, error) {
							if q.verb == ledgerrpc.Propose || q.verb == ledgerrpc.Report && (n > 0 || l.at(n).Floor > 1) {
								return nil, ledgerrpc.ErrPaused
							}
							return q.answer(l.other(n).store)
						}
					}
				})
				if s.run(s.t.Context()) == nil {
					s.t.Fatal("it appends without a quorum")
				}
				s.mend(l)
				away := refuses(ledgerrpc.ErrPaused, above(0))
				s.mustAppend(l, map[ledgerrpc.Verb][]lie{ledgerrpc.Propose: noVote, ledgerrpc.Report: {away, replays(ledgerrpc.Report, 0, ahead), ahead}})
			})
		})
	}
}

// mend ends the outages of the honest members.
func (s *stage) mend(l *liar) {
	s.locked(func() {
		for n := range 3 {
			l.other(n).meddle = nil
		}
	})
}
