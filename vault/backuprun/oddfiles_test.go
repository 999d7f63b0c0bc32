//go:build slow

package backuprun

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// A file of the cache, or the one with the newest heads, that can be neither read nor replaced
// keeps nobody from his snapshots, or from making more.
func TestOddFiles(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "opens many sessions, one after another")
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	storeText(t, s, Backup{Name: "a"}, 1)
	s.Close()
	heads := filepath.Join(m.home.VaultDir("shop"), replica.RememberedName)
	inWay := func(path string) {
		t.Helper()
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(filepath.Join(path, "odd"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for made, spoil := range []func(){
		func() {
			if err := os.WriteFile(heads, []byte("odd"), 0o600); err != nil {
				t.Fatal(err)
			}
		},
		func() { inWay(heads) },
		func() { inWay(filepath.Join(m.home.CacheDir(s.Replica.Vault()), "index.db")) },
		func() { inWay(filepath.Join(m.home.CacheDir(s.Replica.Vault()), history.SummaryName)) },
	} {
		spoil()
		s := m.begin(t)
		if all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{}); err != nil || len(all) != made+1 {
			t.Errorf("%d snapshots, not %d: %v", len(all), made+1, err)
		}
		storeText(t, s, Backup{Name: "a"}, 1)
		s.Close()
	}
}

// A reader whose run ends after it has read that it has a new key, and before the key is in its
// profile, gets it the next time.
func TestNewKeyIsNotLost(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	reader := m.joinAs(t, entropy, "reader", ledger.Read)
	s := m.begin(t)
	if _, err := s.Charters.Change(t.Context(), entropy, charters.Change{Rotate: true}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Charters.RenewReaders(t.Context(), entropy); err != nil {
		t.Fatal(err)
	}
	storeText(t, s, Backup{Name: "a"}, 1)
	s.Close()
	open := func() *vault.Session {
		t.Helper()
		s, err := vault.Open(t.Context(), reader.home, "shop", m.opts)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	s = open()
	if err := s.Replica.Host.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	answers, _, err := s.Replica.AskHeads(t.Context())
	if err == nil {
		_, err = s.Replica.Pull(t.Context(), answers)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Replica.History.Unwritten = history.SummaryEvery // it has been away for a while
	s.Close()
	s = open()
	defer s.Close()
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{}); err != nil || len(all) != 1 || !all[0].Open {
		t.Errorf("%+v, %v", all, err)
	}
}
