//go:build slow

package vault_test

import (
	"testing"
	"time"

	"holdfast/internal/dev/race"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
)

// Of four snapshots, the third is to be deleted by name. Two must be left, whether that request passes or not.
func TestPolicyDoesNotCountOnASnapshotThatIsToBeDeleted(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(c *vault.CreateOptions) { c.Cooling = time.Hour })
	tree := makeTree(t, 24)
	var ids []string
	for range 4 {
		ids = append(ids, m.Backup(tree).ID())
	}
	s := m.Synced()
	named, err := s.Forget.Choose(t.Context(), forget.Forget{Refs: ids[2:3]})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Requests.Request(t.Context(), named.Unasked(), "", m.Owner()); err != nil {
		t.Fatal(err)
	}
	choice, err := s.Forget.Choose(t.Context(), forget.Forget{Policy: retention.Policy{Last: 2}})
	if err != nil {
		t.Fatal(err)
	}
	if going := choice.Unasked(); len(going) != 1 || going[0].ID() != ids[0] {
		t.Errorf("the policy asks for %d snapshots, and not for the first alone; it postpones %v", len(going), choice.Later)
	}
}
