//go:build slow

package carry_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
)

func TestCopyTellsAThirdVaultsRewriteApart(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m := clienttest.CreateVault(t, n)
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 101)
	id := m.Backup(dir).ID()
	shop, archive, third := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer shop.Close()
	defer archive.Close()
	defer third.Close()
	runCopy(t, shop, archive, carry.Selection{})
	runCopy(t, archive, third, carry.Selection{Refs: []string{clienttest.CarryNamed(t, archive, catalog.Latest, snapshot.Rewritten, "orders")}})
	compacted := clienttest.CarryNamed(t, shop, clienttest.CarryNamed(t, shop, id, snapshot.Rewritten, "secret"), snapshot.Compacted, "")
	for _, want := range [][3]int{{1, 0, 0}, {0, 1, 0}} {
		if got := runCopy(t, shop, third, carry.Selection{Refs: []string{compacted}}); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestCopyOfATagThatCameBack(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m, archivist := clienttest.CreateVault(t, n), clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	id, from, to := m.Backup(dir).ID(), m.ReadyToCarry(), archivist.ReadyToCarry()
	defer from.Close()
	defer to.Close()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	latest := func(s *vault.Session) catalog.Snapshot {
		snap, err := s.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{})
		must(err)
		return snap
	}
	tag := func(s *vault.Session, edit catalog.TagEdit, warnings int) {
		t.Helper()
		changes, err := backuprun.PlanTags([]catalog.Snapshot{latest(s)}, edit)
		must(err)
		_, err = backuprun.Retag(ctx, s, changes, "")
		must(err)
		plan, err := carry.PlanCopy(ctx, from, to, carry.Selection{})
		must(err)
		if stale, err := plan.StaleTags(ctx); err != nil || len(stale) != warnings {
			t.Errorf("stale: %v, %v; want %d", stale, err, warnings)
		}
	}
	add, remove := catalog.TagEdit{Add: []string{"hold"}}, catalog.TagEdit{Remove: []string{"hold"}}
	tag(from, add, 0)
	runCopy(t, from, to, carry.Selection{})
	tag(from, remove, 1)
	tag(to, remove, 0)
	tag(from, add, 1)
	archivist.Forget(to, archivist.Owner(), catalog.Latest)
	to.Replica.SyncReleases(ctx)
	var warned atomic.Bool
	to.Replica.Flush()
	to.Replica.Options.Warn = func(text string) { warned.CompareAndSwap(false, strings.Contains(text, "lacks the tags")) }
	runCopy(t, from, to, carry.Selection{Refs: []string{id}})
	if tags := latest(to).Info.Tags; len(tags) != 0 || !warned.Load() {
		t.Errorf("the new copy has tags %q; warned: %v", tags, warned.Load())
	}
	clienttest.CarryNamed(t, to, catalog.Latest, snapshot.Compacted, "")
	tag(to, catalog.TagEdit{Add: []string{"audit"}}, 0) // the destination's own changes are not the source's
}

func TestCopyContinuesAfterASnapshotWithTooManyTags(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m := clienttest.CreateVault(t, n)
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	first := m.Backup(dir).ID()
	m.Backup(dir)
	from, to := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer from.Close()
	defer to.Close()
	v := clienttest.ReadNamed(t, from, first)
	defer v.Close()
	for record := range 2 { // each within the limit
		var edit catalog.TagEdit
		for i := range 600 {
			edit.Add = append(edit.Add, fmt.Sprint(record, "-", i))
		}
		changes, err := backuprun.PlanTags([]catalog.Snapshot{v.Snapshot}, edit)
		if err == nil {
			_, err = backuprun.Retag(t.Context(), from, changes, "")
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if got := runCopy(t, from, to, carry.Selection{}); got != [3]int{2, 0, 1} {
		t.Errorf("got %v", got)
	}
}
