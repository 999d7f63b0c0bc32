//go:build slow

package streettest

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/alone"
	"holdfast/node"
)

func TestTheMarginsAlertEndsWhenAVoterWithoutShardsReturns(t *testing.T) {
	alone.Run(t, func() { Play(t, 1, voterReturns) })
}

// voterReturns keeps a voter off until its operator's second server has all its shards.
func voterReturns(s *Street) {
	shops := foundWithVault(s)
	others, voter, second := shops[:3], shops[3], s.Add(shops[3].Line)
	invitation := strings.TrimSpace(others[0].Run("network", "invite", voter.Name).Out)
	second.enter("1GB", "join", invitation, "--operator", voter.Path("home", "operator.key"))
	for _, shop := range others {
		path := shop.Path("node", "node.toml")
		text, err := os.ReadFile(path)
		s.Must(err)
		shop.StopNode()
		s.Must(os.WriteFile(path, append([]byte("repair_after = '10m'\naudit_every = '2m'\nrepair_turn = '10s'\n"), text...), 0o600))
		shop.StartNode()
	}
	alerts := func(shop *Shop) bool {
		return slices.ContainsFunc(shop.NodeStatus().Alerts, func(a node.Alert) bool { return a.Category == "margin" })
	}
	pass(5 * time.Minute)

	voter.PowerOff()
	pass(30 * time.Minute)
	if held := second.NodeStatus().Shards; held == 0 || slices.ContainsFunc(others, func(shop *Shop) bool { return !alerts(shop) }) {
		s.Fatalf("the second server has %d shards, or a node has no alert", held)
	}
	voter.PowerOn()
	took := s.Await("the end of the alerts", time.Second, time.Minute, func() bool { return !slices.ContainsFunc(others, alerts) })
	s.Logf("the alerts have ended after %v", took)
}
