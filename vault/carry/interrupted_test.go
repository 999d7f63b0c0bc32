//go:build slow

package carry_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
)

// fuse is a context that ends when it has been consulted so many times. That happens for each chunk and each request.
type fuse struct {
	context.Context

	left atomic.Int64
	blow context.CancelFunc
}

func (f *fuse) Value(key any) any {
	if f.left.Add(-1) == 0 {
		f.blow()
	}
	return f.Context.Value(key)
}

// untilDone runs some work in new sessions, and interrupts it at ever later random points until it succeeds.
func untilDone(t *testing.T, rng *rand.Rand, m *clienttest.Merchant, work func(context.Context, *vault.Session) error) {
	for most := int64(100); ; most *= 2 {
		s, f := m.ReadyToCarry(), &fuse{}
		f.Context, f.blow = context.WithCancel(t.Context())
		f.left.Store(1 + rng.Int64N(most))
		err := work(f, s)
		wasBlown := f.Err() != nil
		f.blow()
		must(t, s.Close())
		switch {
		case err != nil && !wasBlown:
			t.Fatal(err)
		case err == nil && most == 100:
			t.Fatal("the work was never interrupted")
		case err == nil:
			return
		}
	}
}

// contentsOf returns, for the snapshots that were carried for some reason, the paths and contents of their files.
func contentsOf(t *testing.T, m *clienttest.Merchant, why snapshot.Reason) (all [][]string) {
	ctx, s := t.Context(), m.Synced()
	defer s.Close()
	health, err := check.Run(ctx, s, check.Options{ReadData: 1})
	if err != nil || !health.Safe() {
		t.Fatalf("the check has found %+v: %v", health, err)
	}
	snaps, err := s.Catalog.Snapshots(ctx, catalog.Filter{})
	must(t, err)
	slices.SortFunc(snaps, func(a, b catalog.Snapshot) int { return int(a.Link.Entry.Height - b.Link.Entry.Height) })
	for _, snap := range snaps {
		var reason snapshot.Reason
		if snap.Info.Carried != nil {
			reason = snap.Info.Carried.Why
		}
		if reason == why {
			all = append(all, filesOf(t, s, snap))
		}
	}
	return all
}

func filesOf(t *testing.T, s *vault.Session, snap catalog.Snapshot) (files []string) {
	v := clienttest.ReadNamed(t, s, snap.ID())
	defer v.Close()
	must(t, snapshot.Walk(t.Context(), v, snap.Info.Root, "/", func(path string, n *snapshot.Node) error {
		return snapshot.Chunks(t.Context(), v, n, func(_ snapshot.Row, plain []byte) error {
			files = append(files, path+" "+string(plain))
			return nil
		})
	}))
	return files
}

// Invariant: wherever a copy or a rewrite is interrupted, later runs finish it. Each snapshot is then there once, in
// its order and with all its files, and the vault checks clean.
func TestInterruptedRunsAreFinished(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	const files = 1200 // enough for the index to be swept
	rng, n, dir := rand.New(rand.NewPCG(seeded.Seed(t), 0)), clienttest.NewNetwork(t, 4, 4), t.TempDir()
	shop, archive := clienttest.CreateVault(t, n), clienttest.CreateVault(t, n)
	must(t, os.WriteFile(filepath.Join(dir, "secret"), []byte("a key"), 0o600))
	for night := range 4 {
		for i := range files {
			if night == 0 || rng.IntN(30) == 0 {
				path := filepath.Join(dir, fmt.Sprint(i%40), fmt.Sprint(i))
				must(t, os.MkdirAll(filepath.Dir(path), 0o700))
				must(t, os.WriteFile(path, []byte(strings.Repeat(fmt.Sprint(night, i), 40)), 0o600))
			}
		}
		shop.Backup(dir)
	}
	var original snapshot.Reason
	want := contentsOf(t, shop, original)

	untilDone(t, rng, archive, func(ctx context.Context, to *vault.Session) error {
		from := shop.Synced()
		defer from.Close()
		plan, err := carry.PlanCopy(ctx, from, to, carry.Selection{})
		if err != nil {
			return err
		}
		return plan.Run(ctx, backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {})
	})
	if got := contentsOf(t, archive, snapshot.Copied); !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the %d copies differ from the %d originals", len(got), len(want))
	}

	exclude, err := snapshot.NewMatcher([]string{"secret"}, nil)
	must(t, err)
	untilDone(t, rng, shop, func(ctx context.Context, s *vault.Session) error {
		plan, err := carry.PlanRewrite(ctx, s, carry.Selection{}, exclude)
		if err != nil {
			return err
		}
		return plan.Run(ctx, backuprun.Backup{})
	})
	for i := range want {
		want[i] = slices.DeleteFunc(want[i], func(file string) bool { return strings.HasSuffix(file, "/secret a key") })
	}
	if got := contentsOf(t, shop, snapshot.Rewritten); !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the %d replacements differ from the %d originals without the secret", len(got), len(want))
	}
}
