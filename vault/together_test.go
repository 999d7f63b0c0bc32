//go:build slow

package vault_test

import (
	"fmt"
	"sync"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/snapshot/restorer"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

// Two devices add to one vault at the same time, each in its own lane, and restores
// run beside each other: nobody waits for, or harms, anybody.
func TestTogether(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	owner := clienttest.CreateVault(t, n)
	other := clienttest.EmptyMachine(t, n)
	if _, err := devices.Claim(t.Context(), other.Home, devices.ClaimOptions{Kit: owner.Kit, Name: "shop", Rights: ledger.Full, Device: "other", Enrol: true, Options: other.Options()}); err != nil {
		t.Fatal(err)
	}
	trees := []string{makeTree(t, 11), makeTree(t, 12)}
	ids := make([]string, len(trees))
	together(t, len(trees), func(i int) error {
		m := []*clienttest.Merchant{owner, other}[i]
		s, err := vault.Open(t.Context(), m.Home, "shop", m.Options())
		if err != nil {
			return err
		}
		defer s.Close()
		for range 3 {
			if _, err := s.Begin(t.Context()); err != nil {
				return err
			}
			r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{trees[i]}, Program: "test"})
			if err != nil {
				return err
			}
			if !r.Complete() {
				return fmt.Errorf("incomplete: %+v", r.Durability)
			}
			ids[i] = r.ID()
		}
		return nil
	})
	s := owner.Open()
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{})
	if err != nil || len(all) != 6 {
		t.Fatalf("%d snapshots, %v", len(all), err)
	}
	s.Close()
	together(t, 4, func(i int) error { return restoreInto(t, owner, ids[i%2], t.TempDir()) })
	owner.Restore(ids[0], trees[0])
	owner.Restore(ids[1], trees[1])
}

// together runs f for every i below n at once.
func together(t *testing.T, n int, f func(i int) error) {
	t.Helper()
	var group sync.WaitGroup
	for i := range n {
		group.Go(func() {
			if err := f(i); err != nil {
				t.Errorf("%d: %v", i, err)
			}
		})
	}
	group.Wait()
}

func restoreInto(t *testing.T, m *clienttest.Merchant, ref, target string) error {
	s, err := vault.Open(t.Context(), m.Home, "shop", m.Options())
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		return err
	}
	snap, err := s.Catalog.Resolve(t.Context(), ref, catalog.Filter{})
	if err != nil {
		return err
	}
	v, err := s.Catalog.Read(t.Context(), snap, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	r := restorer.Restorer{Source: v, Options: restorer.Options{Target: target}}
	sum, err := r.Restore(t.Context(), snap.Info.Root, "/")
	if err == nil && (sum.Failed > 0 || sum.Files != snap.Info.Stats.Files) {
		err = fmt.Errorf("%d of %d files, %d failed", sum.Files, snap.Info.Stats.Files, sum.Failed)
	}
	return err
}
