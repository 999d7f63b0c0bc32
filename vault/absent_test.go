//go:build slow

package vault_test

import (
	"errors"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/testnet"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/history"
)

// One member of four cannot know what the other three have certified.
func TestNotFoundIsSaidOnlyWhenItIsKnown(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m, tree := clienttest.CreateVault(t, n), t.TempDir()
	clienttest.WriteRandom(t, tree+"/file", 100)
	m.Backup(tree)
	ask := func(known bool) {
		t.Helper()
		s, ctx := m.Synced(), t.Context()
		defer s.Close()
		expect := func(what string, err, notFound error) {
			t.Helper()
			if errors.Is(err, notFound) != known || errors.Is(err, poll.ErrUnsure) == known || errors.Is(err, poll.ErrNetwork) == known {
				t.Errorf("%s, known: %v: %v", what, known, err)
			}
		}
		_, err := s.Catalog.FindObject(ctx, ident.SumRaw([]byte("never stored")))
		expect("an object", err, catalog.ErrNoSnapshot)
		_, err = s.Catalog.Resolve(ctx, "0123456789", catalog.Filter{})
		expect("an ID", err, catalog.ErrNoSnapshot)
		_, err = s.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{Hosts: []string{"elsewhere"}})
		expect("a host", err, catalog.ErrNoSnapshot)
		_, err = s.Catalog.Snapshots(ctx, catalog.Filter{Devices: []string{"laptop"}})
		expect("a device", err, history.ErrNoDevice)
		_, err = s.Requests.Case(ctx, "0123456789")
		expect("a request", err, requests.ErrNoRequest)
		latest, err := s.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{})
		if err != nil {
			t.Fatal(err)
		}
		expect("a path", latest.Absence(snapshot.ErrNotFound), snapshot.ErrNotFound)
	}
	ask(true)
	for _, name := range []string{"node-2", "node-3", "node-4"} {
		if _, err := n.Break(t.Context(), testnet.Kill, name); err != nil {
			t.Fatal(err)
		}
	}
	ask(false)
}
