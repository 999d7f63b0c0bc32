//go:build slow

package drill

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/leaktest"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/drillbook"
	"holdfast/vault/local"
	"holdfast/vault/object"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(leaktest.Run(m))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// shop is a vault on four nodes, and a machine that backs up one folder.
type shop struct {
	Drill
	net  *testnet.Network
	tree string
	kit  local.Kit
}

func newShop(t *testing.T) *shop {
	net, err := testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 4})
	must(t, err)
	t.Cleanup(func() { must(t, net.Down(context.Background())) })
	s := &shop{net: net, tree: t.TempDir(), Drill: Drill{Home: local.Home{Dir: t.TempDir(), Cache: t.TempDir()}}}
	_, _, err = vault.Create(t.Context(), s.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: net.Bootstrap(), Retention: time.Hour, Rights: ledger.Full, Device: "machine", KeepKit: func(k local.Kit) error { s.kit = k; return nil },
	})
	must(t, err)
	s.Profile, err = s.Home.Load("shop")
	must(t, err)
	return s
}

func (s *shop) backup(t *testing.T, files map[string]string) {
	for name, text := range files {
		must(t, os.WriteFile(filepath.Join(s.tree, name), []byte(text), 0o600))
	}
	v, err := vault.Open(t.Context(), s.Home, "shop", local.Options{})
	must(t, err)
	defer v.Close()
	_, err = v.Begin(t.Context())
	must(t, err)
	_, err = backuprun.Run(t.Context(), v, backuprun.Backup{Paths: []string{s.tree}, Program: "test"})
	must(t, err)
}

// reported is what another machine learns from the members.
func (s *shop) reported(t *testing.T) drillbook.Standing {
	v, err := vault.Open(t.Context(), s.Home, "shop", local.Options{})
	must(t, err)
	defer v.Close()
	_, err = v.Replica.Sync(t.Context())
	must(t, err)
	st, err := drillbook.Look(t.Context(), local.Home{Dir: t.TempDir()}, drillbook.MembersOf(v.Replica))
	must(t, err)
	return st
}

func (s *shop) run(t *testing.T, p Plan, want ledger.DrillResult) (Outcome, error) {
	t.Helper()
	d := s.Drill
	d.Plan = p
	d.Progress = func(count *Progress) func() {
		if count.Line.Received() == 0 { // on a slow line only this shows that nodes answer
			t.Error("the progress knows of no traffic")
		}
		return func() {}
	}
	out, err := d.Run(t.Context())
	if out.Result != want || out.NotEntered != nil || (err == nil) != (want == ledger.DrillPassed) {
		t.Fatalf("%q, want %q: %v; %v", out.Result, want, err, out.NotEntered)
	}
	return out, err
}

// largeShards returns the shard files of all nodes that are larger than metadata is.
func (s *shop) largeShards(t *testing.T) (paths []string) {
	for _, name := range s.net.Names() {
		must(t, filepath.WalkDir(filepath.Join(s.net.NodeDir(name), "volume", "shards"), func(path string, d fs.DirEntry, err error) error {
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Size() > 256<<10 {
				paths = append(paths, path)
			}
			return err
		}))
	}
	return paths
}

func TestDrills(t *testing.T) {
	effort.Slow(t)
	s := newShop(t)
	large := make([]byte, 3<<20)
	rand.NewChaCha8([32]byte{1}).Read(large)
	s.backup(t, map[string]string{"large": string(large)})
	files := map[string]string{"empty": ""}
	for i := range 20 {
		files[fmt.Sprint("order", i)] = fmt.Sprint("bread ", i)
	}
	s.backup(t, files)

	t.Run("wrong clock", func(t *testing.T) {
		s.Options.Now = func() time.Time { return time.Now().AddDate(9, 0, 0) }
		out, _ := s.run(t, Plan{Sample: 3, Every: time.Hour}, ledger.DrillPassed)
		s.Options.Now = nil
		if out.Files != 3 || out.TotalFiles != 22 || out.Estimate <= 0 {
			t.Errorf("%+v", out)
		}
		st := s.reported(t)
		if e := st.Entries[0]; e.Alarm(st.Now) || ledger.Time(e.Time).After(st.Now) || !e.Overdue(st.Now.Add(24*time.Hour)) {
			t.Errorf("%+v", e)
		}
	})
	t.Run("full scratch folder", func(t *testing.T) {
		effort.Slow(t)
		dir := smallDisk(t)
		if _, err := s.run(t, Plan{Scratch: dir}, ledger.DrillScratch); !errors.Is(err, snapshot.ErrFull) || !strings.Contains(err.Error(), "must stay free") {
			t.Error(err)
		}
		if left, _ := filepath.Glob(filepath.Join(dir, scratchPrefix+"*")); len(left) > 0 || len(s.reported(t).Alarms()) != 1 {
			t.Errorf("left %v; %+v", left, s.reported(t))
		}
		s.run(t, Plan{Scratch: t.TempDir()}, ledger.DrillPassed)
	})
	t.Run("lost data", func(t *testing.T) {
		effort.Slow(t)
		shards := s.largeShards(t)
		if len(shards) != 4 {
			t.Fatalf("%v", shards)
		}
		for _, path := range shards {
			must(t, os.Remove(path))
		}
		for _, p := range []Plan{{Sample: 50}, {Sample: 1, Scratch: t.TempDir()}} { // the second retries the file
			out, err := s.run(t, p, ledger.DrillData)
			if !errors.Is(err, object.ErrLost) || len(out.Failures) != 1 || filepath.Base(out.Failures[0].Path) != "large" || out.Files == 0 {
				t.Errorf("%v: %+v", err, out)
			}
		}
	})
}

func TestQuotas(t *testing.T) {
	for _, c := range []struct {
		sample int
		files  []int64
		want   []int
	}{
		{0, []int64{5, 5}, []int{0, 0}},
		{1, []int64{5, 0, 5}, []int{1, 1, 1}},
		{50, []int64{1, 1e6, 1e3}, []int{1, 25, 24}},
		{50, []int64{3}, []int{3}},
	} {
		snaps := make([]catalog.Snapshot, len(c.files))
		for i, n := range c.files {
			snaps[i].Info.Stats.Files = n
		}
		if got := quotas(c.sample, snaps); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
