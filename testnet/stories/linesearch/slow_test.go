//go:build slow

package linesearch

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/virtualnet"
	"holdfast/testnet/stories/streettest"
)

var (
	usualLine  = virtualnet.Line{Up: 10 * virtualnet.Mbit, Down: 50 * virtualnet.Mbit, Delay: 10 * time.Millisecond}
	busyLine   = virtualnet.Line{Up: virtualnet.Mbit, Down: 50 * virtualnet.Mbit, Delay: 10 * time.Millisecond, Queue: 5 * time.Second, Busy: true}
	closedLine = virtualnet.Line{Up: 10 * virtualnet.Mbit, Down: 50 * virtualnet.Mbit, Delay: 10 * time.Millisecond, Closed: true}
)

// playFive plays a story of five shops in its own process. The last shop is behind relays, and the first has a backup.
func playFive(t *testing.T, tell func(*world)) {
	if os.Getenv(envPlays) == "" {
		playApart(t, "-test.run=^"+t.Name()+"$")
		return
	}
	lines := append(slices.Repeat([]virtualnet.Line{usualLine}, 4), closedLine, usualLine)
	streettest.Play(t, 1, func(s *streettest.Street) {
		w := newWorld(s, story{shops: 5, lines: lines})
		defer w.close()
		w.backUpMore()
		tell(w)
	})
}

// backUpMore backs up one more small file. The exit code may be 0 or one of those given.
func (w *world) backUpMore(right ...int) (took time.Duration) {
	w.Helper()
	w.write(w.owner, "orders", 100_000)
	r := w.owner.Try(w.Context(), "backup", w.owner.Path("files"), "--json")
	w.judgeResult(w.owner, r, right)
	w.Logf("the backup took %v", r.Took)
	return r.Took
}

func TestAFullQueueMakesNoNodeLookGone(t *testing.T) {
	playFive(t, func(w *world) {
		w.owner.Machine.SetLine(busyLine)
		w.backUpMore()
		w.forget(w.owner)
		w.command(w.owner, nil, "restore", "latest", "--target", w.owner.Path("back"))
		w.compareFiles(w.owner, w.owner.Path("back"))
		for command, want := range map[string]string{
			"status": "5 of 5 holders answered", "check": "5 of 5 shards", "network status": "all 5 operators can be reached",
		} {
			r := w.owner.Try(w.Context(), strings.Fields(command)...)
			if said := r.Out + r.Err; r.Code != 0 || !strings.Contains(said, want) {
				w.Errorf("%s exits with %d, and does not say %q:\n%s", command, r.Code, want, said)
			}
		}
	})
}

func TestADeadNodeIsNotWaitedForAndANeededSlowOneIs(t *testing.T) {
	playFive(t, func(w *world) {
		healthy, dead := w.backUpMore(), w.Shops[1]
		dead.PowerOff()
		w.excused[dead] = true
		if took := w.backUpMore(exitBelowTarget); took > healthy+2*time.Second {
			w.Errorf("with a dead node the backup took %v, and before %v", took, healthy)
		}
		w.Shops[2].Machine.SetLine(busyLine)
		w.backUpMore(exitBelowTarget)
	})
}

// A new program cannot tell the slow shop from a dead one in time. The node on its machine can.
func TestAShopWithAFullQueueGetsItsShards(t *testing.T) {
	playFive(t, func(w *world) {
		w.Shops[2].Machine.SetLine(busyLine)
		time.Sleep(6 * time.Minute) // the nodes measure their connections every five
		w.backUpMore()
		if w.completed()+w.lacking() > 0 {
			w.Error("the backup has given up shards")
		}
	})
}

// Six backups at once leave each so little of a downlink of 1 Mbit/s.
func TestAShopWithAThinDownlinkGetsItsShards(t *testing.T) {
	playFive(t, func(w *world) {
		thin := usualLine
		thin.Down = 20_000
		w.Shops[2].Machine.SetLine(thin)
		w.write(w.owner, "photos", 300_000)
		w.backUpMore()
		if w.completed()+w.lacking() > 0 {
			w.Error("the backup has given up shards")
		}
	})
}

func TestTheStepThatRepairNamesFinishesACutCommit(t *testing.T) {
	playFive(t, func(w *world) {
		g, sick := w.owner.Serve(), w.Shops[2].Machine
		g.Do(http.MethodPut, bucket, nil)
		w.film = w.random(2 * mb)
		sick.SetHangs(true)
		g.Do(http.MethodPut, filmPath, w.film)
		w.owner.Machine.SetCut(true)
		w.stop(g)
		w.owner.Machine.SetCut(false)
		sick.SetHangs(false)
		if !w.repairAsTold(w.owner) {
			w.Error("repair has not asked for the gateway")
		}
		w.forget(w.owner)
		g = w.owner.Serve()
		w.compareFilm(g)
		w.stop(g)
	})
}

// The next gateway closes the logs that a cut commit has left open. The other shops answer it long before the slow one.
func TestAShopWithAFullQueueGetsItsRowsAfterACutCommit(t *testing.T) {
	playFive(t, func(w *world) {
		g := w.owner.Serve()
		g.Do(http.MethodPut, bucket, nil)
		w.film = w.random(100_000)
		g.Do(http.MethodPut, filmPath, w.film)
		w.owner.Machine.SetCut(true)
		w.stop(g)
		w.owner.Machine.SetCut(false)
		if !w.wasCommitCut {
			w.Fatal("the commit was not cut")
		}
		w.Shops[2].Machine.SetLine(busyLine)
		time.Sleep(6 * time.Minute) // the nodes measure their connections every five
		g = w.owner.Serve()
		w.compareFilm(g)
		w.stop(g)
		if w.completed()+w.lacking() > 0 {
			w.Error("the gateway has given up shards")
		}
	})
}

// Those who dial the closed shop back have measured the slow round trips of the first one.
func TestAClosedShopFindsRelaysBesideAFullQueue(t *testing.T) {
	if os.Getenv(envPlays) == "" {
		playApart(t, "-test.run=^"+t.Name()+"$")
		return
	}
	slow := busyLine
	slow.Queue = 1500 * time.Millisecond
	streettest.Play(t, 1, func(s *streettest.Street) {
		closed := s.Found(offer, slow, usualLine, closedLine)[2]
		took := s.Await("relays", time.Second, 2*time.Minute, func() bool { return len(closed.NodeStatus().Reach.Relays) > 0 })
		s.Logf("it has relays after %v", took)
	})
}

// Its router lets each dial back run out of time, and that time is long.
func TestAClosedShopFindsRelaysBehindItsOwnFullQueue(t *testing.T) {
	if os.Getenv(envPlays) == "" {
		playApart(t, "-test.run=^"+t.Name()+"$")
		return
	}
	slow := busyLine
	slow.Queue, slow.Closed = 3*time.Second, true
	streettest.Play(t, 1, func(s *streettest.Street) {
		closed := s.Found(offer, usualLine, usualLine, slow)[2]
		took := s.Await("relays", time.Second, 10*time.Minute, func() bool { return len(closed.NodeStatus().Reach.Relays) > 0 })
		s.Logf("it has relays after %v", took)
	})
}

// Each open shop dies in turn, so each relay of the closed one does.
func TestARecoveryReachesAShopThroughItsOtherRelay(t *testing.T) {
	playFive(t, func(w *world) {
		for _, dead := range w.Shops[:4] {
			dead.PowerOff()
			for _, restores := range []bool{false, true} {
				empty := w.Add(usualLine)
				args := []string{"recover", "--phrase-file", w.kits[w.owner]}
				if restores {
					args = append(args, "--target", empty.Path("back"))
				}
				r := empty.Run(args...)
				w.Logf("the recovery without %s took %v", dead.Name, r.Took)
				if said := r.Out + r.Err; strings.Contains(said, "no quorum") || strings.Contains(said, "stopped") {
					w.Errorf("only %s is gone:\n%s", dead.Name, said)
				}
			}
			dead.PowerOn()
			time.Sleep(5 * time.Minute)
		}
	})
}
