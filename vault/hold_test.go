//go:build slow

package vault_test

import (
	"errors"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
)

// Members have consented to a deletion that was never finished. That snapshot cannot be held, and the others are.
func TestBegunDeletionStopsNoOtherHold(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(*vault.CreateOptions) {})
	tree := t.TempDir()
	clienttest.WriteRandom(t, tree+"/file", 100)
	var wanted []vault.Hold
	until := time.Now().Add(time.Hour)
	for range 3 {
		wanted = append(wanted, vault.Hold{Snapshot: m.Backup(tree).Final.Link.CID, Until: until})
	}
	s := m.Open()
	defer s.Close()
	_, err := s.Begin(t.Context())
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(err)
	doomed, err := s.Catalog.Resolve(t.Context(), wanted[1].Snapshot.Hex(), catalog.Filter{})
	check(err)
	asked, err := s.Requests.Request(t.Context(), []catalog.Snapshot{doomed}, "", m.Owner())
	check(err)
	release, err := ledger.Release{Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Request: asked[0].Request, Segments: []ident.CID{}}.Encode()
	check(err)
	for _, member := range s.Replica.Charter().Members[:2] {
		_, err := s.Replica.Member(member).Consent(t.Context(), s.Replica.Vault(), release)
		check(err)
	}
	added, err := s.Hold(t.Context(), wanted)
	kept := s.Replica.History.Kept()
	if !errors.Is(err, ledger.ErrReleasing) || len(added) != 2 || len(kept) != 2 || kept[doomed.Link.CID] != (ledger.Kept{}) {
		t.Errorf("%d added, %d held: %v", len(added), len(kept), err)
	}
}
