//go:build slow

package vault_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/visit"
)

// TestVersionTwoUpgrades opens what the second release stored, before and after an upgrade of its charter.
// The confirmations that its guardians made then do not count for the upgrade.
func TestVersionTwoUpgrades(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	o := openArchive(t, "version-2.tar.zst", time.Date(2026, 12, 29, 5, 40, 0, 0, time.UTC))
	s, kit := o.session("machine-1", "shop"), o.kit("kit.txt")
	o.wantVersionTwo(s)

	upgrade := charters.Change{Upgrade: true}
	out, err := s.Charters.Change(t.Context(), kit.Entropy, upgrade)
	if !errors.Is(err, charters.ErrWaits) || len(out.Lowers) != 3 || out.Charter.Upgraded() {
		t.Fatalf("before the guardians confirm anew: %q, %v", out.Lowers, err)
	}
	v, err := visit.Open(t.Context(), lookup.Lookup{Vault: kit.Vault, Bootstrap: o.net.Bootstrap(), Options: o.options()})
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	for _, name := range []string{"anna.key", "ben.key", "cleo.key"} {
		key, err := guardian.ReadKey(filepath.Join(o.dir, "guardians", name))
		if err == nil {
			_, _, err = v.Confirm(t.Context(), key)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if out, err = s.Charters.Change(t.Context(), kit.Entropy, upgrade); err != nil || out.Charter.V != ledger.CharterV2 {
		t.Fatalf("version %d, %v", out.Charter.V, err)
	}
	s.Close()

	s = o.session("machine-1", "shop")
	o.wantVersionTwo(s)
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{filepath.Join(o.dir, "source")}, Program: "test"})
	if st := r.Snapshot.Stats; err != nil || !r.Complete() || st.Added >= st.Bytes {
		t.Errorf("backup: %v, complete %v, %d of %d bytes added", err, r.Complete(), st.Added, st.Bytes)
	}
}

// wantVersionTwo restores the snapshot whose tag was added later, and the rewritten one with its original.
func (o old) wantVersionTwo(s *vault.Session) {
	o.t.Helper()
	for tag, count := range map[string]int{"kept": 1, "rewritten": 2} {
		snaps, err := s.Catalog.Snapshots(o.t.Context(), catalog.Filter{Tags: []string{tag}})
		if err != nil || len(snaps) != count {
			o.t.Fatalf("%d snapshots with the tag %s, %v", len(snaps), tag, err)
		}
		for _, snap := range snaps {
			target := o.restore(s, snap)
			for _, name := range []string{"random.bin", "docs/a.txt"} {
				want, _ := os.ReadFile(filepath.Join(o.dir, "source", name))
				if got, err := os.ReadFile(filepath.Join(target, name)); err != nil || !bytes.Equal(got, want) {
					o.t.Errorf("%s of snapshot %s differs: %v", name, snap.ID(), err)
				}
			}
			original := tag == "rewritten" && snap.Info.Carried == nil
			if _, err := os.Stat(filepath.Join(target, "secret.txt")); (err == nil) != original {
				o.t.Errorf("secret.txt of snapshot %s: %v", snap.ID(), err)
			}
		}
	}
}
