package clienttest

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/leaktest"
	"holdfast/testnet"
)

// NewNetwork starts nodes in this process, until the test ends.
func NewNetwork(t testing.TB, nodes, operators int) *testnet.Network {
	t.Helper()
	return StartNetwork(t, testnet.Config{Nodes: nodes, Operators: operators})
}

// StartNetwork is NewNetwork with any configuration.
func StartNetwork(t testing.TB, c testnet.Config) *testnet.Network {
	t.Helper()
	c.Dir = t.TempDir()
	n, err := testnet.InProcess(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	leaktest.Cleanup(t, func() {
		if err := n.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return n
}

// Clock is that of a network and of the machines on it.
type Clock struct{ ahead atomic.Int64 }

// Now returns the time that the nodes see.
func (c *Clock) Now() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) }

// Jump lets time pass.
func (c *Clock) Jump(d time.Duration) { c.ahead.Add(int64(d)) }

// NewNetworkWithClock starts a network whose time a test can let pass.
func NewNetworkWithClock(t testing.TB, nodes int) (*testnet.Network, *Clock) {
	t.Helper()
	c := &Clock{}
	return StartNetwork(t, testnet.Config{Nodes: nodes, Operators: nodes, Clock: func(string) func() time.Time { return c.Now }}), c
}

// RemoveShards removes the shard files under running nodes.
func RemoveShards(t *testing.T, n *testnet.Network, names []string) {
	t.Helper()
	for _, name := range names {
		err := filepath.WalkDir(filepath.Join(n.NodeDir(name), "volume", "shards"), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			return os.Remove(path)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// Eventually waits until something holds.
func Eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	limit := time.After(time.Minute)
	for !holds() {
		select {
		case <-tick.C:
		case <-limit:
			t.Fatalf("not within a minute: %s", what)
		}
	}
}
