//go:build slow

package scenario

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// A node's folder was copied, and both copies run: both say so, and take nothing new. When one has
// ended, its operator is told of nothing but a node.toml that was changed since the start.
func TestNodeRunsTwice(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4, Node: soakPace}, Seed: newSeed(t)})
	w.complete(t)
	twin := filepath.Join(t.TempDir(), "twin")
	breakNode(t, w.Net, testnet.Kill, "node-2")
	must(t, copyTree(w.Net.NodeDir("node-2"), twin))
	heal(t, w.Net, "node-2")
	editConfig(t, twin, "listen", `["/ip4/127.0.0.1/tcp/0"]`)
	ctx, end := context.WithCancel(t.Context())
	defer end()
	run, err := w.Machine.Start(ctx, Call{Args: []string{"node", "run", "--dir", twin}})
	must(t, err)
	w.wantAlerts(t, "node-2", "copy")
	end()
	if r, err := run.Wait(); !errors.Is(err, context.Canceled) {
		t.Error(r, err)
	}
	editConfig(t, w.Net.NodeDir("node-1"), "capacity", "1000000000")
	w.wantAlerts(t, "node-1", "configuration")
}
