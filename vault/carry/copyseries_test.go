//go:build slow

package carry_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

func allSnapshots(t *testing.T, s *vault.Session) []catalog.Snapshot {
	t.Helper()
	all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Members count by lane and source, so each device's copies need a source of their own.
func TestCopiesOfEachDeviceHaveTheirOwnSource(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	clienttest.WriteRandom(t, filepath.Join(dir, "dump"), 100)
	archive := clienttest.CreateVault(t, n).ReadyToCarry()
	for range 2 {
		m := clienttest.CreateVault(t, n)
		web := m.Joined("web", devices.NewDevice{Rights: ledger.Append})
		web.Backup(dir)
		web.Backup(dir)
		m.Backup(dir)
		runCopy(t, m.ReadyToCarry(), archive, carry.Selection{})
	}
	all, origins := allSnapshots(t, archive), map[[16]byte]string{}
	for _, snap := range all {
		if origin, used := origins[snap.Link.Entry.Source]; used && origin != snap.OriginID() {
			t.Errorf("copy %.8s shares its source with another device's", snap.ID())
		}
		origins[snap.Link.Entry.Source] = snap.OriginID()
	}
	if len(all) != 6 || len(origins) != 4 {
		t.Errorf("%d copies in %d sources", len(all), len(origins))
	}
}

func TestCopyJoinsTheBackupsAfterAMove(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	old, moved := clienttest.CreateVault(t, n), clienttest.CreateVault(t, n)
	old.Backup(dir)
	tonight := moved.Backup(dir)
	to := moved.ReadyToCarry()
	plan, err := carry.PlanCopy(ctx, old.ReadyToCarry(), to, carry.Selection{})
	if err != nil {
		t.Fatal(err)
	}
	plan.Join = true
	if err := plan.Run(ctx, backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {}); err != nil {
		t.Fatal(err)
	}
	to.Close()
	s := moved.Joined("replacement", devices.NewDevice{Rights: ledger.Full}).Synced()
	if got, err := s.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{}); err != nil || got.ID() != tonight.ID() {
		t.Errorf("the latest on another machine is %.8s: %v", got.ID(), err)
	}
	if all := allSnapshots(t, s); len(all) != 2 || all[0].Link.Entry.Source != all[1].Link.Entry.Source {
		t.Errorf("%d snapshots, which are not two of one source", len(all))
	}
}

func TestCopyPassesHoldsOn(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, until := clienttest.NewNetwork(t, 4, 4), t.TempDir(), time.Now().Add(time.Hour)
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.StrictHolds = 2 * time.Hour })
	first, from, end := m.Backup(dir), m.ReadyToCarry(), ledger.Millis(until)
	if _, err := from.Hold(t.Context(), []vault.Hold{{Snapshot: first.Final.Link.CID, Until: until, Strict: true}}); err != nil {
		t.Fatal(err)
	}
	for name, row := range map[string]struct {
		version int64
		strict  time.Duration
		want    ledger.Kept
		warning string
	}{
		"strict":    {2, 2 * time.Hour, ledger.Kept{Until: end, StrictUntil: end}, ""},
		"plain":     {2, 0, ledger.Kept{Until: end}, "--strict-holds"},
		"version 1": {1, 0, ledger.Kept{}, "--upgrade"},
	} {
		to, warned := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Version, c.StrictHolds = row.version, row.strict }).ReadyToCarry(), ""
		to.Replica.Options.Warn = func(text string) { warned += text }
		runCopy(t, from, to, carry.Selection{})
		got := to.Replica.History.Kept()[allSnapshots(t, to)[0].Link.CID]
		if got != row.want || !strings.Contains(warned, row.warning) || row.warning == "" && warned != "" {
			t.Errorf("%s: the copy is kept as %+v, with the warning %q", name, got, warned)
		}
	}

	to := clienttest.CreateVault(t, n).ReadyToCarry()
	runCopy(t, from, to, carry.Selection{})
	until = until.Add(time.Hour)
	if _, err := from.Hold(t.Context(), []vault.Hold{{Snapshot: first.Final.Link.CID, Until: until}}); err != nil {
		t.Fatal(err)
	}
	runCopy(t, from, to, carry.Selection{})
	if got := to.Replica.History.Kept()[allSnapshots(t, to)[0].Link.CID]; got.Until != ledger.Millis(until) {
		t.Errorf("an earlier copy is kept as %+v after the hold was extended", got)
	}
}

func TestHoldMadeWhileARequestWaitsReachesTheReplacement(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, dir, ctx := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(*vault.CreateOptions) {}), t.TempDir(), t.Context()
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 100)
	first, s, until := m.Backup(dir), m.ReadyToCarry(), time.Now().Add(time.Hour)
	made := clienttest.CarryNamed(t, s, first.ID(), snapshot.Rewritten, "secret")
	m.RequestDeletion(s, first.ID())
	if _, err := s.Hold(ctx, []vault.Hold{{Snapshot: first.Final.Link.CID, Until: until}}); err != nil {
		t.Fatal(err)
	}
	s.Close()
	s = m.Synced()
	cases, err := s.Requests.Cases(ctx)
	if err != nil || len(cases) != 1 {
		t.Fatal(len(cases), err)
	}
	if err := carry.PassHoldsBefore(ctx, s, cases[0]); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Requests.CarryOut(ctx, cases[0]); err != nil {
		t.Fatal(err)
	}
	s.Replica.SyncReleases(ctx)
	if held, err := s.Catalog.Held(ctx); err != nil || len(held) != 1 || held[0].ID() != made {
		t.Errorf("%d snapshots are held, and not just the replacement: %v", len(held), err)
	}
}
