//go:build slow

package vault_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/node"
	"holdfast/testnet"
	"holdfast/vault/clienttest"
)

// What a restore could not read the members hear of, so that they read for themselves.
func TestMembersHearWhatCouldNotBeRead(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := createCoded(t, n, erasure.Code{K: 2, N: 4})
	tree := makeTree(t, 16)
	m.Backup(tree)
	heard := func() (members int) {
		for _, name := range n.Names() {
			addr, err := node.AdminAddr(n.NodeDir(name))
			if err != nil {
				t.Fatal(err)
			}
			resp, err := http.Get("http://" + addr + "/metrics")
			if err != nil {
				t.Fatal(err)
			}
			text, err := io.ReadAll(resp.Body)
			_ = resp.Body.Close()
			if err != nil {
				t.Fatal(err)
			}
			if strings.Contains(string(text), `ledger/unread"`) {
				members++
			}
		}
		return members
	}
	m.Restore("latest", tree)
	if heard() != 0 {
		t.Error("members hear of shards that were read")
	}
	if _, err := n.Break(t.Context(), testnet.Wipe, "node-2"); err != nil {
		t.Fatal(err)
	}
	m.Restore("latest", tree)
	healthOf(m, 0)
	until(t, "members hear of it", func() bool { return heard() >= 2 })
}
