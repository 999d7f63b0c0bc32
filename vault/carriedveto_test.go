//go:build slow

package vault_test

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/deletion/requests"
)

// Like an import or a copy, the spared snapshot is not the original of its chain.
func TestUndoOutlastsTwoReplacements(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, dir, ctx := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(*vault.CreateOptions) {}), t.TempDir(), t.Context()
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	chain := []string{m.Backup(dir).ID()}
	m.Backup(dir)
	s := m.ReadyToCarry()
	defer s.Close()
	for i := range 3 {
		chain = append(chain, clienttest.CarryNamed(t, s, chain[i], snapshot.Compacted, ""))
	}
	spared, err := s.Catalog.Resolve(ctx, chain[1], catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	m.Forget(s, m.Owner(), chain[:3]...)
	s.Replica.SyncReleases(ctx)
	cases, err := s.Requests.Cases(ctx)
	if err != nil || len(cases) == 0 {
		t.Fatalf("%d requests, %v", len(cases), err)
	}
	undone := cases[0] // stands for an earlier request
	undone.State, undone.Request.Targets = ledger.StateUndone, []ident.CID{spared.Link.CID}
	if _, err := s.Forget.Vetoed([]requests.Case{undone}); err != nil {
		t.Fatal(err)
	}
	c, err := s.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Last: 1}})
	if err != nil || len(c.Leave) != 1 || len(c.Unasked()) > 0 {
		t.Errorf("%d are not kept, %d would be requested, %v", len(c.Leave), len(c.Unasked()), err)
	}
}
