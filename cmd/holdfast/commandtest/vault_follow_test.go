//go:build slow

package commandtest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/health"
	"holdfast/internal/dev/deadport"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
	"holdfast/testnet/stories/shoptest"
	"holdfast/web/overview"
)

// closedShop is the machine of node-1's operator, in a closed network of four.
func closedShop(t *testing.T, alter func(string, *nodeconfig.Config)) *shoptest.Shop {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	n, err := testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 4, Capacity: 2 << 30, Closed: true, Node: alter})
	if err != nil {
		t.Fatal(err)
	}
	s := &shoptest.Shop{TB: t, Net: n, Dir: t.TempDir()}
	t.Cleanup(func() { s.Must(n.Down(context.Background())) })
	s.Kit = s.Path("kit")
	s.On("first")
	t.Setenv(cli.EnvHome, n.Home("node-1"))
	return s
}

func createVault(s *shoptest.Shop, flags ...string) {
	until(s, 0, "setup --dry-run --no-schedule "+s.TempDir()) // it fails until all four take data
	create := []string{"vault", "create", "shop", "--bootstrap", s.Net.BootstrapFile(), "--kit", s.Kit, "--yes", "--code", "2/4"}
	s.Run(0, append(create, flags...)...)
	s.Backup("till", "file", clitest.Noise(10_000))
}

// until repeats a command until it has an exit code and has printed some texts: lists and hellos take time to spread.
func until(s *shoptest.Shop, code int, line string, parts ...string) string {
	s.Helper()
	tick, end := time.NewTicker(200*time.Millisecond), time.Now().Add(4*time.Minute)
	defer tick.Stop()
	for ; ; <-tick.C {
		a, stdout, stderr := clitest.New()
		got := root.Execute(s.Context(), strings.Fields(line), a)
		out, found := stdout.String()+stderr.String(), got == code
		for _, part := range parts {
			found = found && strings.Contains(out, part)
		}
		if found {
			s.Logf("holdfast %s\n%s", line, out)
			return out
		}
		if time.Now().After(end) {
			s.Fatalf("%s: exit code %d, want %d and %q in:\n%s", line, got, code, parts, out)
		}
	}
}

func untilUrgentOnThePage(s *shoptest.Shop) {
	home, err := cli.Home()
	s.Must(err)
	v := &overview.Vault{Home: home, Name: "shop"}
	for end := time.Now().Add(4 * time.Minute); ; {
		facts, err := v.Gather(s.Context())
		if slices.ContainsFunc(facts.Concerns, func(c overview.Concern) bool { return c.Kind == health.ChangeUrgent }) {
			return
		}
		if time.Now().After(end) {
			s.Fatalf("the page's facts have no urgent change: %v", err)
		}
	}
}

func TestFollowNetwork(t *testing.T) {
	s := closedShop(t, nil)
	createVault(s, "--absent-after", "0") // only its owner changes its operators
	const follow = "vault change --follow-network "
	until(s, 0, follow, "nothing is due")
	until(s, 0, "status --json", `"network":{"urgent":false,"due":[]}`)

	_, err := s.Net.Add(t.Context(), "")
	s.Must(err)
	until(s, 0, "status --exit-code", "can wait", "op-5", "invited by op-1")
	until(s, 0, follow+"--dry-run", "it may hold shards, without a vote", "this was a preview")
	until(s, 64, follow+"--phrase-file "+s.Kit, "not confirmed", "--accept ")
	until(s, 0, follow+"--decline op-5", "nothing is due", "decided against")
	until(s, 0, follow+"--yes", "nothing is due")
	until(s, 0, "status --json", `"due":[]`)

	s.Run(0, "node", "leave", "--no-wait", "--dir", s.Net.NodeDir("node-4"))
	until(s, 8, "status --exit-code", "fetch the kit", "is leaving", "the owner runs: holdfast vault change --follow-network")
	untilUrgentOnThePage(s)
	until(s, 1, follow+"--yes", "it stays until another operator can take its place")

	// A machine without a pass goes on while the founder is gone.
	_, err = s.Net.Break(t.Context(), testnet.Kill, "node-1")
	s.Must(err)
	s.On("recovered")
	until(s, 0, "recover --phrase-file "+s.Kit)
	until(s, 0, follow+"--accept op-5 --dry-run", "takes effect at once", "invited by op-1", "takes its place")
	until(s, 0, follow+"--accept op-5 --phrase-file "+s.Kit)
	if out := until(s, 0, "vault show", "op-5"); strings.Contains(out, "op-4") {
		t.Errorf("the members after the change:\n%s", out)
	}
}

func TestFollowNetworkRefusesOtherFlags(t *testing.T) {
	s := &shoptest.Shop{TB: t, Dir: t.TempDir()}
	s.On("empty")
	for line, want := range map[string]string{
		"--follow-network --rotate": "does not go with --rotate", "--follow-network 1234": "takes no REQUEST",
		"--dry-run --renew": "--dry-run needs --follow-network", "--accept a": "--phrase-file is needed",
	} {
		_, errs := s.Run(64, strings.Fields("vault change "+line)...)
		s.Has(errs, want)
	}
}

// closePort starts a stopped node on a port that no other node knows. An announced address alone would not do, since
// the others have the real one among their bootstrap addresses. It returns the node's addresses through its relay.
func closePort(s *shoptest.Shop, name string, bootstrap ...string) []string {
	c, err := nodeconfig.ReadConfig(s.Net.NodeDir(name))
	s.Must(err)
	c.Listen, c.Announce = []string{"/ip4/127.0.0.1/tcp/0"}, []string{fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", deadport.New(s).Port())}
	c.Bootstrap = append(c.Bootstrap, bootstrap...)
	s.Must(nodeconfig.WriteConfig(s.Net.NodeDir(name), c))
	_, err = s.Net.Heal(s.Context(), name)
	s.Must(err)
	until(s, 0, "node status --json --dir "+s.Net.NodeDir(name), `"state":"relayed"`)
	status, err := node.Ask(s.Context(), s.Net.NodeDir(name))
	s.Must(err)
	return status.Reach.Via
}

// Node 1 is the only relay, and nodes 3 and 4 have no open port.
func TestRelayIsASharedPointOfFailure(t *testing.T) {
	s := closedShop(t, func(name string, c *nodeconfig.Config) { c.Relay = new(name == "node-1") })
	for _, name := range s.Net.Names() { // all of them, since a node remembers for a while whom it could dial
		_, err := s.Net.Break(t.Context(), testnet.Kill, name)
		s.Must(err)
	}
	for _, name := range []string{"node-1", "node-2"} {
		_, err := s.Net.Heal(t.Context(), name)
		s.Must(err)
	}
	closePort(s, "node-4", closePort(s, "node-3")...)
	createVault(s)
	until(s, 0, "status", "all nodes on this machine: every byte is there; no further operator may be lost;", "relays lower the margin", "relayed: op-3 is reached through op-1")
	until(s, 21, "whatif --lose operator=op-1", "no data would be lost", "op-4 would be out of reach", "no other node offers to relay")
	until(s, 21, "whatif --lose operator=op-1 --json", `"verdict":"out_of_reach"`, `"segments_lost":0`)
	until(s, 0, "whatif --lose operator=op-2", "every byte would survive")
	until(s, 7, "node can-stop --dir "+s.Net.NodeDir("node-1"), "their only relay: op-3, op-4")
}
