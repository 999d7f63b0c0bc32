//go:build slow

package scenario

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

const shopSize = 3 << 20

// shop is a merchant behind a line of his own: 4 Mbit/s each way, and 80 ms there and back. What he
// has to store, two shards for each byte, takes a time on its way out.
func shop(t *testing.T) (w *World, data string, line *testnet.Outside, out time.Duration) {
	t.Helper()
	w = newWorld(t, Config{Network: testnet.Config{Nodes: 4}})
	line, err := w.Net.Outside()
	apart(t, err)
	must(t, err)
	const size, rate = shopSize, 512 << 10
	data = t.TempDir()
	must(t, os.WriteFile(filepath.Join(data, "noise"), noise(size, 9), 0o600))
	w.Machine.Place = line.Start
	line.Shape(testnet.Line{Rate: rate, Delay: 40 * time.Millisecond})
	return w, data, line, 2 * size / rate * time.Second
}

// wantBack compares what was restored with what was backed up.
func wantBack(t *testing.T, data, target string) {
	t.Helper()
	_, err := testnet.Compare(t.Context(), data, filepath.Join(target, data))
	must(t, err)
}

// Over a slow line a backup is complete and sends each shard once, and a restore fetches little more than
// the data. That the line is kept busy is shown in virtual time, by TestSmallLine of vault/object.
func TestSlowLine(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w, data, line, out := shop(t)
	r, err := w.Machine.Run(t.Context(), "backup", data)
	wantCode(t, r, err, 0)
	sent, before := line.Carried()
	if !r.Complete || r.Took < out*3/4 || sent > 2*shopSize*5/4 {
		t.Errorf("%v; %d bytes were sent", r, sent)
	}
	target := t.TempDir()
	back, err := w.Machine.Run(t.Context(), "restore", r.Snapshot, "--target", target)
	wantCode(t, back, err, 0)
	_, after := line.Carried()
	t.Logf("sent %d bytes in %v, fetched %d in %v", sent, r.Took, after-before, back.Took)
	if after-before > shopSize*3/2 {
		t.Errorf("%d bytes were fetched for %d", after-before, shopSize)
	}
	wantBack(t, data, target)
}

// The merchant's line is away in the midst of a backup, and of a restore: both wait, and go on. What
// takes longer is said.
func TestLineIsCut(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w, data, line, _ := shop(t)
	line.Shape(testnet.Line{Rate: 1 << 20, Delay: 15 * time.Millisecond})
	r := w.runWithCut(t, line, "backup", data)
	if !r.Complete {
		t.Errorf("%v; %v", r, r.Durability)
	}
	target := t.TempDir()
	w.runWithCut(t, line, "restore", r.Snapshot, "--target", target)
	wantBack(t, data, target)
}

// runWithCut runs a command, and cuts the line as soon as it says how far it is. The line returns when the command
// says that it waits.
func (w *World) runWithCut(t *testing.T, line *testnet.Outside, args ...string) Report {
	t.Helper()
	const patience = 2 * time.Minute
	var hasWaited atomic.Bool
	cut, mend := sync.OnceFunc(line.Cut), sync.OnceFunc(line.Mend)
	defer time.AfterFunc(patience, mend).Stop()
	run, err := w.Machine.Start(t.Context(), Call{Args: args, Status: func(s Status) {
		cut()
		if s.Waiting != "" {
			hasWaited.Store(true)
			mend()
		}
	}})
	must(t, err)
	r, err := run.Wait()
	wantCode(t, r, err, 0)
	if !hasWaited.Load() {
		t.Errorf("holdfast %s has not said that it waits: %v", args[0], r)
	}
	return r
}
