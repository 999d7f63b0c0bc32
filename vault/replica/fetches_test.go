//go:build slow

package replica

import (
	"context"
	"testing"
	"testing/synctest"

	"holdfast/p2p/ledgerrpc"
	"holdfast/vault/replica/history"
)

func snapshotsIn(s *slowVault) (links []history.Link) {
	for _, lane := range s.DeviceLanes() {
		links = append(links, s.History.Lanes[lane]...)
	}
	return links
}

func TestManyBodiesComeInOneAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlowVault(t)
		s.pull(t, s.answers(truthful))
		synctest.Wait()
		s.answered.Store(0)
		s.FetchBodies(t.Context(), snapshotsIn(s))
		synctest.Wait()
		if missing := s.uncached(snapshotsIn(s)); len(missing) > 0 || s.answered.Load() != 2 {
			t.Errorf("%d bodies are missing after %d requests", len(missing), s.answered.Load())
		}
	})
}

func TestTheBodiesOfAFailedBatchComeOneByOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlowVault(t)
		s.pull(t, s.answers(truthful))
		links := snapshotsIn(s)
		s.bodies[links[5].Entry.Body] = []byte("other bytes")
		s.FetchBodies(t.Context(), links)
		if missing := s.uncached(links); len(missing) != 1 || missing[0].CID != links[5].CID {
			t.Errorf("%d bodies are missing, want only the false one", len(missing))
		}
	})
}

func TestAnEmptyCacheAsksForTheListsOnceTheMembersAreKnown(t *testing.T) {
	onStage(t, true, func(s *stage) {
		if err := s.run(s.t.Context()); err != nil {
			s.t.Fatal(err)
		}
		lists := func(wantEarly int) {
			synctest.Wait()
			early, first := 0, s.seats[0]
			s.locked(func() {
				s.listed = 0
				first.meddle = func(_ context.Context, q question) (any, error) {
					if q.verb == ledgerrpc.Heads {
						s.locked(func() { early = s.listed })
					}
					return q.answer(first.store)
				}
			})
			rep := s.replica()
			defer s.close(rep)
			must(rep.Sync(s.t.Context()))
			synctest.Wait()
			if early != wantEarly || s.listed != len(s.seats) {
				s.t.Errorf("%d requests for moves, %d of them beside the heads; want %d and %d", s.listed, early, len(s.seats), wantEarly)
			}
		}
		lists(len(s.seats))
		s.home.Cache = s.t.TempDir()
		lists(0)
	})
}
