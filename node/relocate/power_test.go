//go:build slow

package relocate

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/node/identity"
)

// recordedMove is a whole move between two machines, which are two folders of a recording disk.
type recordedMove struct {
	*world
	disk             *powercut.Disk
	finished, opened powercut.Step
}

const oldMachine, newMachine = "here", "there"

func recordMove(t *testing.T) recordedMove {
	m := recordedMove{disk: powercut.New(t)}
	old := nodeIn(t, filepath.Join(m.disk.Dir, oldMachine))
	must(t, os.Mkdir(filepath.Join(m.disk.Dir, newMachine), 0o700))
	to := filepath.Join(m.disk.Dir, newMachine, "srv", "new")
	m.world = &world{t: t, old: old, targets: []string{to}, want: promises(t, old)}
	m.disk.FlushAll()
	must(t, moveOut(old, to).run(t))
	m.finished = m.disk.Now()
	must(t, open(t.Context(), to))
	m.opened = m.disk.Now()
	return m
}

// spare gives a machine back all that it had written, since it has not lost power.
func (m recordedMove) spare(machine string, step powercut.Step) {
	whole := m.disk.Image(m.t, powercut.Cut{Step: step, Keep: powercut.Everything})
	must(m.t, os.RemoveAll(filepath.Join(m.disk.Dir, machine)))
	must(m.t, os.Rename(filepath.Join(whole, machine), filepath.Join(m.disk.Dir, machine)))
}

// restart tries to run the node on both machines, and then ends the move.
func (m recordedMove) restart(cut powercut.Cut) {
	w, to := *m.world, m.targets[0]
	if cut.Step >= m.opened && !canRun(to) {
		w.t.Fatal("the node was opened, and cannot run")
	}
	if err := open(w.t.Context(), to); err != nil && cut.Step >= m.finished {
		w.t.Fatalf("the old machine was told that all has arrived: %v", err)
	}
	if err := Cancel(w.t.Context(), w.old, false); !errors.Is(err, ErrReleased) {
		must(w.t, err)
	}
	w.check(cut.String())
	w.finish()
}

// Whichever machine loses power at whichever step, the vote key runs in one place, with all its promises.
func TestAPowerCutAtEveryStepLeavesOneKeyWithAllItsPromises(t *testing.T) {
	for name, spared := range map[string]string{"old machine": newMachine, "new machine": oldMachine} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := recordMove(t)
			m.disk.EachCut(t, func(cut powercut.Cut) {
				m.spare(spared, cut.Step)
				m.restart(cut)
			}, powercut.Nothing)
		})
	}
	t.Run("both", func(t *testing.T) {
		t.Parallel()
		m := recordMove(t)
		m.disk.EachCut(t, m.restart, powercut.Some)
	})
}

// The node may vote again after a cancelled move, so a power cut must not seal it anew.
func TestSealingAndCancellingSurviveAPowerCut(t *testing.T) {
	disk := powercut.New(t)
	old := nodeIn(t, disk.Dir)
	disk.FlushAll()
	must(t, os.Rename(filepath.Join(old, "keys"), filepath.Join(old, identity.SealedKeysName))) // by a process that was then killed
	must(t, seal(t.Context(), old))
	disk.WantFlushed(t, "a repeated seal")
	must(t, release(old, "a folder"))
	disk.WantFlushed(t, "the release")
	must(t, remove(old, releaseName))
	disk.WantFlushed(t, "a removal")
	must(t, Cancel(t.Context(), old, false))
	disk.WantFlushed(t, "the cancellation")
}
