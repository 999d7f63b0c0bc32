//go:build slow

package backupcmd

import (
	"strings"
	"testing"

	"holdfast/vault/backuprun"
)

func TestDurableNeedsKShards(t *testing.T) {
	for shards, want := range map[int]string{1: "not durable: ", 2: "durable: "} {
		if got := durableText(backuprun.Durability{K: 2, N: 5, MinShards: shards}); !strings.HasPrefix(got, want) {
			t.Errorf("%d shards: %s", shards, got)
		}
	}
}
