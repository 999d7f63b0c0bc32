//go:build slow

package health_test

import (
	"slices"
	"strings"
	"testing"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/internal/concern"
)

// Friends wait for an old vault also when it can delete nothing, and its ID is gone with its folder.
func TestOldVaultWithoutAQuorumLetsFriendsLeave(t *testing.T) {
	f := healthtest.Healthy()
	f.Moves.Folder, f.Moves.Spare, f.Status.Voters.Able = "/home/vaults/shop-old", true, 0
	all := f.Concerns()
	i := slices.IndexFunc(all, func(c concern.Concern) bool { return c.Kind == health.MovedOut })
	if i < 0 {
		t.Fatalf("no note on the old vault: %v", all)
	}
	if next := all[i].Next; !strings.Contains(next, "node leave --without "+f.Vault.String()) || strings.Contains(next, "forget") {
		t.Errorf("next: %s", next)
	}
}
