//go:build slow

package statuscmd

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/check"
	"holdfast/vault/holders"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// A check has found a bad shard that the samples have missed. Its first line names its own margin.
func TestCheckNamesItsOwnMargin(t *testing.T) {
	sampled := status.Status{Withstands: 2, Voters: replica.Voters{Members: 4, Quorum: 3, Able: 4}, Room: holders.Room{Shards: 4, Needed: 3}}
	a, out, _ := clitest.New()
	PrintCheck(a, check.Health{Segments: 1, Shards: 4, Present: 3, Operators: 1}, sampled, ledger.Charter{}, poll.Standing{Freshness: ledger.FreshProven}, 0)
	if !strings.Contains(out.String(), "any 1 more operator may be lost") {
		t.Error(out)
	}
}
