//go:build slow

package carry_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/devices"
	"holdfast/vault/segments"
)

func TestCarryingIsNoBackup(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, clock := clienttest.NewNetworkWithClock(t, 4)
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Options.Now = clock.Now })
	m.Now = clock.Now
	dir, ctx := t.TempDir(), t.Context()
	clienttest.WriteRandom(t, filepath.Join(dir, "f"), 100)
	first, second := m.Backup(dir), m.Backup(dir)
	clock.Jump(100 * time.Hour) // long enough for a rhythm
	s := m.ReadyToCarry()
	defer s.Close()
	v := clienttest.ReadNamed(t, s, first.ID())
	defer v.Close()
	for i, c := range []struct {
		host   string
		at     int64 // 0: a replacement
		counts bool  // for automatic expiry
	}{{"", 0, false}, {"", 10, false}, {"dead", 10, true}, {"dead", 30, true}, {"dead", 20, false}} {
		k := backuprun.CarryOf(v, snapshot.Compacted, snapshot.Copier{})
		if k.Info.Host += c.host; c.at > 0 {
			k.Info.Carried = &snapshot.Carried{Why: snapshot.Imported, From: fmt.Sprint(i), Time: snapshot.Time{c.at}}
		}
		r, err := backuprun.Run(ctx, s, backuprun.Backup{Carry: k})
		if err != nil {
			t.Fatal(err)
		}
		if partial, err := segments.IsPartial(ctx, s.Replica, r.Final.Link); err != nil || partial == c.counts || r.Snapshot.Root != first.Snapshot.Root {
			t.Errorf("%+v: marked %v, %v", c, partial, err)
		}
	}
	got, err := s.Catalog.Sources(ctx)
	if err != nil || len(got) != 2 || got[0].ID != second.ID() || got[1].Last.Unix() != 30 || got[0].Every+got[1].Every != 0 {
		t.Errorf("sources %+v, %v", got, err)
	}
	choice, err := s.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Last: 3}})
	if err != nil || len(choice.Leave) != 0 {
		t.Errorf("%d leave, although a replacement takes no place of its own: %v", len(choice.Leave), err)
	}
}

func TestRewriteFreesTheSegments(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(*vault.CreateOptions) {})
	dir, ctx := t.TempDir(), t.Context()
	secret := filepath.Join(dir, "secret")
	clienttest.WriteRandom(t, secret, 100)
	clienttest.WriteRandom(t, filepath.Join(dir, "large"), 5<<20)
	first := m.Backup(dir)
	if err := os.Remove(secret); err != nil {
		t.Fatal(err)
	}
	m.Backup(dir)
	s := m.ReadyToCarry()
	defer s.Close()
	v := clienttest.ReadNamed(t, s, first.ID())
	defer v.Close()
	node, err := snapshot.Find(ctx, v, first.Snapshot.Root, snapshot.PathIn(secret))
	if err != nil {
		t.Fatal(err)
	}
	checkpoint := backuprun.CarryOf(v, snapshot.Compacted, snapshot.Copier{})
	checkpoint.Info.Partial, checkpoint.Info.Carried.From = true, "a checkpoint"
	wrong := backuprun.CarryOf(v, snapshot.Rewritten, snapshot.Copier{Exclude: func(string, *snapshot.Node) bool { return true }}) // replaces nothing
	for _, k := range []*backuprun.Carry{checkpoint, wrong} {
		if _, err := backuprun.Run(ctx, s, backuprun.Backup{Carry: k}); err != nil {
			t.Fatal(err)
		}
	}
	exclude, _ := snapshot.NewMatcher([]string{"secret"}, nil)
	var old []string
	for _, step := range []struct {
		refs []string
		want []carry.Action
	}{
		{[]string{first.ID()}, []carry.Action{carry.Replace, carry.Replace, carry.Holds}},
		{nil, []carry.Action{carry.Replaced, carry.Replaced, carry.Replace}},
	} {
		plan, err := carry.PlanRewrite(ctx, s, carry.Selection{Refs: step.refs}, exclude)
		if err != nil {
			t.Fatal(err)
		}
		var got []carry.Action
		for _, f := range plan.Findings {
			got, old = append(got, f.Action), append(old, f.Snapshot.ID())
		}
		if err := plan.Run(ctx, backuprun.Backup{}); err != nil || !slices.Equal(got, step.want) {
			t.Fatal(got, err)
		}
	}
	if r, err := backuprun.Run(ctx, s, backuprun.Backup{Paths: []string{dir}}); err != nil || r.Snapshot.Stats.Added > 1<<16 {
		t.Fatal(r.Snapshot.Stats, err)
	}
	m.Forget(s, m.Owner(), old...)
	s.Replica.SyncReleases(ctx)
	places, err := s.Replica.Index.Places(seal.KindData, snapshot.RowAt(node.Content, 0).ID)
	if err != nil || len(places) != 1 || !s.Replica.Releases.Segments[places[0].Segment] {
		t.Errorf("the secret is kept: %v, %v", places, err)
	}
}

func TestCopyMovesNothingTwice(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir := clienttest.NewNetwork(t, 4, 4), t.TempDir()
	m, second := clienttest.CreateVault(t, n), clienttest.CreateVault(t, n)
	clienttest.WriteRandom(t, filepath.Join(dir, "large"), 1<<20)
	from, to := m.ReadyToCarry(), second.ReadyToCarry()
	defer from.Close()
	defer to.Close()
	for night := range 3 {
		if night < 2 {
			clienttest.WriteRandom(t, filepath.Join(dir, "small"), 10+night)
		}
		if _, err := backuprun.Run(t.Context(), from, backuprun.Backup{Paths: []string{dir}}); err != nil {
			t.Fatal(err)
		}
		if night == 0 {
			interruptCopy(t, from, to)
		}
		plan, err := carry.PlanCopy(t.Context(), from, to, carry.Selection{})
		if err != nil || len(plan.Todo) != 1 || plan.Present != night {
			t.Fatal(plan, err)
		}
		var made snapshot.Stats
		err = plan.Run(t.Context(), backuprun.Backup{}, func(_ catalog.Snapshot, r backuprun.Result) { made = r.Snapshot.Stats })
		if read := plan.Fetched.Restored.Load(); err != nil || made.Files != 2 || made.Added > 1<<16 || night > 0 && read > 1<<16 {
			t.Errorf("night %d: %d bytes read, %+v, %v", night, read, made, err)
		}
	}
}

func TestRewrittenCopyIsNoCopyOfTheOriginal(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m, second := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {}), clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	first, from, to := m.Backup(dir), m.ReadyToCarry(), second.ReadyToCarry()
	defer from.Close()
	defer to.Close()
	v := clienttest.ReadNamed(t, from, first.ID())
	defer v.Close()
	mistake, err := backuprun.Run(ctx, from, backuprun.Backup{Carry: backuprun.CarryOf(v, snapshot.Rewritten, snapshot.Copier{Exclude: func(_ string, n *snapshot.Node) bool { return n.Type == snapshot.File }})})
	if err != nil {
		t.Fatal(err)
	}
	var made backuprun.Result
	expect := func(want [3]int, refs ...string) {
		t.Helper()
		plan, err := carry.PlanCopy(ctx, from, to, carry.Selection{Refs: refs})
		if err != nil {
			t.Fatal(err)
		}
		err = plan.Run(ctx, backuprun.Backup{}, func(_ catalog.Snapshot, r backuprun.Result) { made = r })
		if got := [3]int{len(plan.Todo), plan.Present, len(plan.Skipped)}; err != nil || got != want {
			t.Errorf("copied, present, skipped: %v, want %v: %v", got, want, err)
		}
	}
	copied, present, skipped := [3]int{1, 0, 0}, [3]int{0, 1, 0}, [3]int{0, 0, 1}
	expect(copied, mistake.ID())
	expect(skipped) // no deletion is requested, so the original counts
	expect(skipped, first.ID())
	m.Forget(from, m.Owner(), mistake.ID())
	from.Replica.SyncReleases(ctx)
	expect(skipped)
	second.Forget(to, second.Owner(), made.ID())
	to.Replica.SyncReleases(ctx)
	expect(copied, first.ID())
	expect(present)
}

// interruptCopy stops a copy of the latest snapshot just before its end.
func interruptCopy(t *testing.T, from, to *vault.Session) {
	v := clienttest.ReadNamed(t, from, catalog.Latest)
	defer v.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	k := backuprun.CarryOf(v, snapshot.Copied, snapshot.Copier{})
	k.Write = func(ctx context.Context, to snapshot.Store) (seal.ChunkID, snapshot.Stats, error) {
		root, stats, err := snapshot.Copier{From: v, To: to}.Copy(ctx, v.Snapshot.Info.Root)
		cancel()
		return root, stats, errors.Join(err, ctx.Err())
	}
	var stopped *backuprun.Interrupted
	if _, err := backuprun.Run(ctx, to, backuprun.Backup{Carry: k, KeepBytes: 1}); !errors.As(err, &stopped) || !stopped.Kept {
		t.Fatal(err)
	}
}

func TestRewriteTrustsOnlyItsOwnReplacements(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, dir, ctx := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4)), t.TempDir(), t.Context()
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 0)
	first, s := m.Backup(dir), m.ReadyToCarry()
	defer s.Close()
	v := clienttest.ReadNamed(t, s, first.ID())
	defer v.Close()
	exclude, _ := snapshot.NewMatcher([]string{"secret"}, nil)
	for _, c := range []struct {
		made string
		want carry.Action
	}{{"of another device's", carry.Replace}, {"elsewhere", carry.Replace}, {"here", carry.Replaced}} {
		k := backuprun.CarryOf(v, snapshot.Rewritten, snapshot.Copier{Exclude: func(at string, _ *snapshot.Node) bool { return exclude.Excludes(at) }})
		if c.made == "of another device's" {
			k.Info.Carried.Lane = ledgertest.Key("stolen").Public()
		}
		_, err := backuprun.Run(ctx, s, backuprun.Backup{Carry: k})
		if err == nil && c.made == "elsewhere" {
			err = os.Truncate(filepath.Join(s.Replica.Home.VaultDir(s.Replica.Profile.Name), "signed"), 0)
		}
		if err != nil {
			t.Fatal(err)
		}
		plan, err := carry.PlanRewrite(ctx, s, carry.Selection{}, exclude)
		if err != nil || len(plan.With(c.want)) != 1 {
			t.Errorf("made %s: the original is not listed as %s: %v", c.made, c.want, err)
		}
	}
}

func TestStolenKeyCarriesForNoOtherDevice(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, dir, ctx := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4)), t.TempDir(), t.Context()
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 100)
	good := m.Joined("web", devices.NewDevice{Rights: ledger.Append}).Backup(dir)
	s := m.ReadyToCarry()
	defer s.Close()
	v := clienttest.ReadNamed(t, s, good.ID())
	defer v.Close()
	k := backuprun.CarryOf(v, snapshot.Compacted, snapshot.Copier{})
	k.Info.Carried.From, k.Info.Carried.Height = "a later backup", 100
	_, err := backuprun.Run(ctx, s, backuprun.Backup{Carry: k})
	if err := errors.Join(err, os.Truncate(filepath.Join(s.Replica.Home.VaultDir(s.Replica.Profile.Name), "signed"), 0)); err != nil {
		t.Fatal(err)
	}
	choice, err := s.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Last: 1}})
	if err != nil || len(choice.Leave) != 0 {
		t.Errorf("%d true backups go: %v", len(choice.Leave), err)
	}
	exclude, _ := snapshot.NewMatcher([]string{"secret"}, nil)
	plan, err := carry.PlanRewrite(ctx, s, carry.Selection{}, exclude)
	if err != nil || len(plan.With(carry.Replace)) != 1 || len(plan.With(carry.Holds)) != 1 {
		t.Errorf("a rewrite would sign the false snapshot: %v", err)
	}
}

func TestRewriteSeesLaterDeletions(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, dir, ctx := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(*vault.CreateOptions) {}), t.TempDir(), t.Context()
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 100)
	replaced, deleted, asked := m.Backup(dir), m.Backup(dir), m.Backup(dir)
	s := m.ReadyToCarry()
	defer s.Close()
	exclude, _ := snapshot.NewMatcher([]string{"secret"}, nil)
	replacement := clienttest.CarryNamed(t, s, replaced.ID(), snapshot.Rewritten, "secret")
	plan, err := carry.PlanRewrite(ctx, s, carry.Selection{}, exclude)
	if err != nil || len(plan.With(carry.Replaced)) != 1 || len(plan.With(carry.Replace)) != 2 {
		t.Fatal(plan, err)
	}
	m.Forget(s, m.Owner(), replacement, deleted.ID())
	v := clienttest.ReadNamed(t, s, asked.ID())
	defer v.Close()
	if _, err := s.Requests.Request(ctx, []catalog.Snapshot{v.Snapshot}, "a test", m.Owner()); err != nil {
		t.Fatal(err)
	}
	err = plan.Run(ctx, backuprun.Backup{})
	var got []carry.Action
	for _, f := range plan.Findings {
		got = append(got, f.Action)
	}
	if left := clienttest.IDs(t, s); err != nil || !slices.Equal(got, []carry.Action{carry.Holds, carry.Asked}) || len(left) != 2 {
		t.Errorf("%v, %d snapshots, %v", got, len(left), err)
	}
}

func TestCopyTellsCompactedRewritesApart(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	clienttest.WriteRandom(t, filepath.Join(dir, "secret"), 101)
	first, from, to := m.Backup(dir), m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer from.Close()
	defer to.Close()
	expect := func(what string, want int) {
		t.Helper()
		plan, err := carry.PlanCopy(ctx, from, to, carry.Selection{})
		if err != nil {
			t.Fatal(err)
		}
		if err := plan.Run(ctx, backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {}); err != nil || len(plan.Todo) != want {
			t.Errorf("%s: %d copied, want %d: %v", what, len(plan.Todo), want, err)
		}
	}
	mistake := clienttest.CarryNamed(t, from, first.ID(), snapshot.Rewritten, "orders")
	runCopy(t, from, to, carry.Selection{Refs: []string{mistake}})
	clienttest.CarryNamed(t, to, catalog.Latest, snapshot.Compacted, "")
	right := clienttest.CarryNamed(t, from, first.ID(), snapshot.Rewritten, "secret")
	compacted := clienttest.CarryNamed(t, from, right, snapshot.Compacted, "")
	m.Forget(from, m.Owner(), first.ID(), mistake, right)
	from.Replica.SyncReleases(ctx)
	expect("the right one, compacted", 1)
	clienttest.CarryNamed(t, from, compacted, snapshot.Compacted, "")
	expect("compacted again", 0)
}
