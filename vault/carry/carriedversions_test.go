//go:build slow

package carry_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/devices"
)

// runCopy returns how many snapshots were copied, present and skipped.
func runCopy(t *testing.T, from, to *vault.Session, sel carry.Selection) [3]int {
	t.Helper()
	plan, err := carry.PlanCopy(t.Context(), from, to, sel)
	if err == nil {
		err = plan.Run(t.Context(), backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {})
	}
	if err != nil {
		t.Fatal(err)
	}
	return [3]int{len(plan.Todo), plan.Present, len(plan.Skipped)}
}

func TestCopyNoticesAnUndoneRewrite(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 101)
	first, from := m.Backup(dir), m.ReadyToCarry()
	early, late := clienttest.CreateVault(t, n).ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer from.Close()
	defer early.Close()
	defer late.Close()
	copied, present, skipped := [3]int{1, 0, 0}, [3]int{0, 1, 0}, [3]int{0, 0, 1}
	expect := func(what string, to *vault.Session, want [3]int, refs ...string) {
		t.Helper()
		if got := runCopy(t, from, to, carry.Selection{Refs: refs}); got != want {
			t.Errorf("%s: copied, present, skipped: %v, want %v", what, got, want)
		}
	}
	mistake := clienttest.ReadNamed(t, from, clienttest.CarryNamed(t, from, first.ID(), snapshot.Rewritten, "orders"))
	defer mistake.Close()
	m.RequestDeletion(from, first.ID())
	expect("the wrong rewrite", early, copied)
	if _, err := from.Requests.Request(ctx, []catalog.Snapshot{mistake.Snapshot}, "undo", m.Owner()); err != nil {
		t.Fatal(err)
	}
	expect("while its deletion waits", early, skipped)
	expect("a first copy meanwhile", late, copied)
	expect("which is of the original", late, present, first.ID())

	clienttest.CarryNamed(t, early, catalog.Latest, snapshot.Rewritten, "secret")
	clienttest.CarryNamed(t, late, catalog.Latest, snapshot.Rewritten, "secret")
	expect("the wrong copy, rewritten there", early, skipped, first.ID())
	clienttest.CarryNamed(t, from, first.ID(), snapshot.Rewritten, "secret")
	expect("the wrong copy, rewritten in both vaults", early, skipped)
	expect("the right copy, rewritten in both vaults", late, present)
}

func TestForeignReplacementNeedsItsOwnName(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateVault(t, n)
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 100)
	good := m.Joined("web", devices.NewDevice{Rights: ledger.Append}).Backup(dir)
	s, to := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer s.Close()
	defer to.Close()
	v := clienttest.ReadNamed(t, s, good.ID())
	defer v.Close()
	k := backuprun.CarryOf(v, snapshot.Compacted, snapshot.Copier{})
	k.Info.Host += "-other"
	foreign, err := backuprun.Run(ctx, s, backuprun.Backup{Carry: k})
	if err := errors.Join(err, os.Truncate(filepath.Join(s.Replica.Home.VaultDir(s.Replica.Profile.Name), "signed"), 0)); err != nil {
		t.Fatal(err)
	}
	if got := runCopy(t, s, to, carry.Selection{Filter: catalog.Filter{Hosts: []string{good.Snapshot.Host}}}); got != [3]int{1, 0, 0} {
		t.Errorf("the true backup: copied, present, skipped: %v", got)
	}
	exclude, _ := snapshot.NewMatcher([]string{"secret"}, nil)
	for _, refs := range [][]string{{good.ID()}, {good.ID(), foreign.ID()}} {
		plan, err := carry.PlanRewrite(ctx, s, carry.Selection{Refs: refs}, exclude)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(plan.With(carry.Replace)); got != len(refs) {
			t.Errorf("%d named, %d would be signed", len(refs), got)
		}
	}
}

func TestNamedCopyCountsOnNoneThatIsToGo(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m, archive := clienttest.CreateVault(t, n), clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	first, from, to := m.Backup(dir), m.ReadyToCarry(), archive.ReadyToCarry()
	defer from.Close()
	defer to.Close()
	named := carry.Selection{Refs: []string{first.ID()}}
	runCopy(t, from, to, named)
	archive.RequestDeletion(to, catalog.Latest)
	got := [3][3]int{runCopy(t, from, to, carry.Selection{}), runCopy(t, from, to, named), runCopy(t, from, to, named)}
	if got != [3][3]int{{0, 1, 0}, {1, 0, 0}, {0, 1, 0}} {
		t.Errorf("copied, present, skipped when unnamed, named and named again: %v", got)
	}
}

func TestRewriteFinishesItsLastRequest(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, dir, ctx := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(*vault.CreateOptions) {}), t.TempDir(), t.Context()
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 101)
	naming := m.Backup(dir)
	if err := os.Remove(filepath.Join(dir, "secret")); err != nil {
		t.Fatal(err)
	}
	sharing, s := m.Backup(dir), m.ReadyToCarry()
	defer s.Close()
	expect := func(pattern string, want int) {
		t.Helper()
		exclude, _ := snapshot.NewMatcher([]string{pattern}, nil)
		plan, err := carry.PlanRewrite(ctx, s, carry.Selection{}, exclude)
		if err == nil {
			err = plan.Run(ctx, backuprun.Backup{})
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := len(plan.With(carry.Replaced)); got != want || len(plan.Findings) != want {
			t.Errorf("%s: %d found, %d replaced, want %d", pattern, len(plan.Findings), got, want)
		}
	}
	expect("secret", 2)
	m.Forget(s, m.Owner(), naming.ID()) // as automatic expiry does with the older ones
	m.RequestDeletion(s, sharing.ID())
	s.Replica.SyncReleases(ctx)
	expect("secret", 1)
	expect("another", 0)
}

func TestCopyKeepsTwoVaultsSeriesApart(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, ctx := clienttest.NewNetwork(t, 4, 4), t.Context()
	a, b, archive := clienttest.CreateVault(t, n).ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer a.Close()
	defer b.Close()
	defer archive.Close()
	backup := func(s *vault.Session) {
		t.Helper()
		if _, err := backuprun.Run(ctx, s, backuprun.Backup{Name: "dump", Stream: strings.NewReader("orders")}); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(what string, s *vault.Session, series, leaving int) {
		t.Helper()
		c, err := s.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Last: 1}})
		sources := map[[16]byte]bool{}
		for _, snap := range c.Judged {
			sources[snap.Link.Entry.Source] = true
		}
		if err != nil || len(c.Groups) != series || len(sources) != series || len(c.Leave) != leaving {
			t.Errorf("%s: %d series, %d sources for the members, %d snapshots leave: %v", what, len(c.Groups), len(sources), len(c.Leave), err)
		}
	}
	for i, from := range []*vault.Session{a, b, b, a} {
		backup(from)
		if got := runCopy(t, from, archive, carry.Selection{}); got != [3]int{1, i / 2, 0} {
			t.Errorf("copy %d: copied, present, skipped: %v", i, got)
		}
	}
	expect("two vaults in one archive", archive, 2, 2)
	backup(archive)
	expect("a backup continues the first, as after a move", archive, 2, 3)
	backup(a)
	runCopy(t, a, archive, carry.Selection{})
	expect("the first vault goes on beside it", archive, 3, 3)
	runCopy(t, b, a, carry.Selection{})
	expect("copies beside a vault's own backups", a, 2, 3)
}
