//go:build slow

package vault_test

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// The first Sync of a machine without a cache asks the members in force for releases.
func TestFirstSyncAsksNewMembers(t *testing.T) {
	effort.Slow(t)
	n := clienttest.NewNetwork(t, 5, 5)
	all := operatorsOf(t, n)
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Operators = all[:4] })
	first := charterInForce(m)
	tree := makeTree(t, 62)
	gone := m.Backup(tree)
	mustChange(m, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0]: all[4]}})
	m.Backup(tree)
	s := m.Synced()
	m.Forget(s, m.Owner(), gone.ID())
	s.Close()
	for _, old := range first.Members {
		if _, err := n.Break(t.Context(), testnet.Kill, "operator="+old.Name); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.RemoveAll(m.Home.Cache); err != nil {
		t.Fatal(err)
	}
	s = m.Open()
	s.Replica.Home.Dir = os.DevNull // a profile that cannot be saved stops no Sync
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if !s.Replica.Releases.IsForgotten(gone.Final.Link.CID) {
		t.Error("the deletion is not known")
	}
}

// A vault is not safe while members show less than this machine has seen.
func TestOlderHeadIsNotSafe(t *testing.T) {
	race.Skip(t, race.Sequential)
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	head := m.Backup(makeTree(t, 63)).Final.Link
	type lane struct {
		Lane   ident.PublicKey `cbor:"lane"`
		Height int64           `cbor:"height"`
		Entry  ident.CID       `cbor:"entry"`
	}
	p, err := wire.Encode(struct {
		V     int64  `cbor:"v"`
		Lanes []lane `cbor:"lanes"`
	}{1, []lane{{head.Entry.Lane, head.Entry.Height + 1, ident.SumDagCBOR([]byte("newer"))}}})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(m.Home.VaultDir("shop"), replica.RememberedName)
	if err := os.WriteFile(path, p, 0o600); err != nil {
		t.Fatal(err)
	}
	s := m.Open()
	wantVerdict := func(want status.Verdict) {
		t.Helper()
		standing, err := s.Replica.Sync(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		st, err := s.Inspector.Status(t.Context(), status.StatusSamples)
		if got := st.Findings(standing).Verdict(); err != nil || got != want {
			t.Errorf("%s, want %s: %v", got, want, err)
		}
	}
	wantVerdict(status.VerdictUnknown)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	wantVerdict(status.VerdictSafe)
}
