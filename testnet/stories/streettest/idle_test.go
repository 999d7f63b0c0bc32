//go:build slow

package streettest

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/alone"
	"holdfast/internal/dev/virtualnet"
	"holdfast/node/policy"
)

// foundWithVault returns four shops with nodes. The first has made one small backup.
func foundWithVault(s *Street) []*Shop {
	line := virtualnet.Line{Up: 10 * virtualnet.Mbit, Down: 50 * virtualnet.Mbit, Delay: 10 * time.Millisecond}
	shops := s.Found("1GB", slices.Repeat([]virtualnet.Line{line}, 4)...)
	owner := shops[0]
	s.Must(os.Mkdir(owner.Path("files"), 0o700))
	s.Must(os.WriteFile(owner.Path("files", "photo"), clitest.Noise(100<<10), 0o600))
	owner.Run("setup", owner.Path("files"), "--yes", "--no-schedule", "--no-dumps", "--kit", owner.Path("kit.txt"))
	return shops
}

func TestARestingNodeNoticesChangesInTime(t *testing.T) {
	alone.Run(t, func() { Play(t, 1, changeAfterRests) })
}

// changeAfterRests gives a node work after idle times. Each limit is about the sum of the intervals of the loops that do it.
func changeAfterRests(s *Street) {
	shops := foundWithVault(s)
	shop, dir, wroteLog := shops[1], shops[1].NodeDir(), false
	for _, c := range []struct {
		what   string
		change func() error
		limit  time.Duration
		holds  func() bool
	}{
		{
			"an alert about allow.toml", func() error { return os.WriteFile(shop.Path("node", "allow.toml"), []byte("]"), 0o600) },
			time.Second, func() bool { return strings.Contains(fmt.Sprint(shop.NodeStatus().Alerts), "allow.toml") },
		},
		{
			"the host name", func() error { shop.Run("node", "hostname", "shop.invalid"); return nil },
			time.Second, func() bool { return strings.Contains(fmt.Sprint(shop.NodeStatus().Addrs), "shop.invalid") },
		},
		{
			"a log that gives way to its shard", func() error {
				gateway := shops[0].Serve()
				gateway.Do(http.MethodPut, "/films", nil)
				gateway.Do(http.MethodPut, "/films/one", clitest.Noise(1<<10))
				gateway.Stop()
				wroteLog = true
				return nil
			},
			5 * time.Second, func() bool { return wroteLog && shop.NodeStatus().Logs.Files == 0 },
		},
		{
			"a partial drain", func() error { return policy.DrainDownTo(dir, 1, time.Now()) },
			3 * time.Second, func() bool { return shop.NodeStatus().PartialDrain != nil },
		},
		{
			"a drain", func() error { return policy.Drain(dir, time.Now()) },
			3 * time.Second, func() bool { return shop.NodeStatus().Drain != nil },
		},
		{
			"a departure", func() error { return policy.Drain(shops[2].NodeDir(), time.Now()) },
			2 * time.Second, func() bool { return strings.Contains(shops[0].Run("network", "status").Out, "shop3 is leaving") },
		},
	} {
		pass(3 * time.Minute)
		if c.holds() {
			s.Fatalf("%s is there too early", c.what)
		}
		s.Must(c.change())
		s.Await(c.what, 250*time.Millisecond, c.limit, c.holds)
	}
}
