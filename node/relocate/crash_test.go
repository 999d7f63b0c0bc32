//go:build slow

package relocate

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/node/nodeconfig"
)

// world is an old folder and two new ones. The node serves in whichever can run.
type world struct {
	t       *testing.T
	old     string
	targets []string
	want    map[string]string
	round   int
}

func newWorld(t *testing.T) *world {
	top, old := room(t)
	return &world{t: t, old: old, targets: []string{filepath.Join(top, "a"), filepath.Join(top, "b")}, want: promises(t, old)}
}

// check tests the invariant, and lets the node make new promises. It returns the folder that can run, if any.
func (w *world) check(after string) (runs string) {
	w.t.Helper()
	for _, dir := range append([]string{w.old}, w.targets...) {
		if canRun(dir) && runs != "" {
			w.t.Fatalf("after %s, the key can run in %s and in %s", after, runs, dir)
		}
		if canRun(dir) {
			runs = dir
			continue
		}
		// Keys that were saved earlier must find no votes in a new folder, unless it has all of them.
		if dir != w.old && exists(dir, "volume", nodeconfig.LedgerName) {
			wantPromisesOfLedger(w.t, dir, w.want)
		}
	}
	if runs != "" {
		wantPromises(w.t, runs, w.want)
		w.round++
		serve(w.t, runs, w.round)
		w.want = promises(w.t, runs)
	}
	return runs
}

func wantPromisesOfLedger(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	votes, err := nodeconfig.ReadFile(filepath.Join(dir, "volume/ledger/votes"), maxLine)
	if err != nil || string(votes) != want[filepath.FromSlash("main/ledger/votes")] {
		t.Fatalf("%s shows the votes %q: %v", dir, votes, err)
	}
}

// finish does what the hints say: it repeats the move to the folder that may have the keys, and opens that.
func (w *world) finish() {
	w.t.Helper()
	for _, to := range w.targets {
		err := moveOut(w.old, to).run(w.t)
		if errors.Is(err, ErrReleased) {
			continue
		}
		if !errors.Is(err, ErrArrived) {
			must(w.t, err)
		}
		must(w.t, open(w.t.Context(), to))
		if runs := w.check("the end"); runs != to || exists(to, arrivalName) {
			w.t.Fatalf("the move to %s has not ended; the node runs in %q", to, runs)
		}
		return
	}
	w.t.Fatal("no folder takes the node")
}

// A process dies before each of its steps in turn, until it lives to the end.
func TestACrashAtEveryStepLeavesOneKeyWithAllItsPromises(t *testing.T) {
	for _, side := range []string{"sender", "receiver", "opener"} {
		t.Run(side, func(t *testing.T) {
			t.Parallel()
			for step, died := int64(0), true; died; step++ {
				w := newWorld(t)
				m, victim := moveOut(w.old, w.targets[1]), diesAfter(step)
				switch side {
				case "sender":
					m.sender = victim
				case "receiver":
					m.receiver = victim
				}
				err := m.run(t)
				if side == "opener" {
					must(t, err)
					_ = open(victim, m.to)
				}
				died = victim.left.Load() < 0
				if side != "opener" {
					_ = open(t.Context(), m.to) // an operator who does not notice the crash
				}
				w.check(fmt.Sprintf("a crash at step %d", step))
				w.finish()
			}
		})
	}
}

// The operator types the steps in any order, for either folder, and each of them may crash.
func TestNoOrderOfStepsAndCrashesRunsAKeyTwice(t *testing.T) {
	seed := seeded.Seed(t)
	for story := range uint64(25) {
		r, w := rand.New(rand.NewPCG(seed, story)), newWorld(t)
		life := func(most int64) mortal {
			if r.IntN(2) == 0 {
				return diesAfter(never)
			}
			return diesAfter(r.Int64N(most))
		}
		for step := range 10 {
			to := w.targets[r.IntN(2)]
			switch kind := r.IntN(6); kind {
			case 0:
				_ = Cancel(life(3), w.old, false)
			case 1, 2:
				_ = open(life(45), to)
			default:
				_ = move{from: w.old, to: to, out: kind > 3, sender: life(80), receiver: life(130)}.run(t)
			}
			w.check(fmt.Sprintf("step %d of story %d", step, story))
		}
		w.finish()
	}
}
