//go:build slow

package scenario

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// What a person limits stays limited, and what goes over such a line is complete.
func TestLimitedRates(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Seed: newSeed(t)})
	const size, rate = 4 << 20, "4MiB" // which takes two seconds with a copy of each byte, and one back
	must(t, os.WriteFile(filepath.Join(w.Tree.Dir, "large"), noise(size, 9), 0o600))
	up, err := w.Machine.Run(t.Context(), "backup", w.Tree.Dir, "--limit-upload", rate)
	wantCode(t, up, err, 0)
	target := t.TempDir()
	down, err := w.Machine.Run(t.Context(), "restore", up.Snapshot, "--target", target, "--limit-download", rate)
	wantCode(t, down, err, 0)
	if !up.Complete || up.Took < 1500*time.Millisecond || down.Took < 750*time.Millisecond {
		t.Errorf("at %s a second up: %v, %v; down: %v", rate, up, up.Durability, down)
	}
	_, err = testnet.Compare(t.Context(), w.Tree.Dir, filepath.Join(target, w.Tree.Dir))
	must(t, err)
}

// Members that hang are named, and a restore goes on without them.
func TestMembersThatHangAreNamed(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 6}, Seed: newSeed(t)})
	w.complete(t)
	for _, name := range []string{"node-2", "node-5"} {
		breakNode(t, w.Net, testnet.Stop, name)
	}
	must(t, os.RemoveAll(w.Machine.Cache()))
	target, said := t.TempDir(), new(strings.Builder)
	r, err := w.Machine.Do(t.Context(), Call{Args: []string{"restore", "latest", "--target", target}, Stdout: said})
	wantCode(t, r, err, 0)
	t.Log(r, said)
	_, err = testnet.Compare(t.Context(), w.Tree.Dir, filepath.Join(target, w.Tree.Dir))
	must(t, err)
	for _, name := range []string{"node-2", "node-5"} {
		if !strings.Contains(r.Said, w.Net.OperatorOf(name)) {
			t.Errorf("%s is not named: %v", name, r)
		}
	}
}
