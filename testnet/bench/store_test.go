//go:build slow

package bench

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/node/ownstore"
)

// TestStore runs the parts at a tiny scale, beside the peers that are installed.
func TestStore(t *testing.T) {
	effort.Slow(t)
	path, usersConfig := os.Getenv("PATH"), filepath.Join(t.TempDir(), "holdfast.toml")
	c := tiny(t)
	t.Setenv("PATH", path)
	t.Setenv("HOLDFAST_CONFIG", usersConfig)
	c.Parts, c.Size = []Part{Store, StoreSmall, StoreNight, StoreS3, StoreStart}, minSize
	report, err := Run(t.Context(), c)
	must(t, err)
	ops, runs := map[string][]string{}, map[string]int{opNight: nights}
	for _, r := range report.Store {
		ops[r.Program] = append(ops[r.Program], r.Op)
		if r.Runs != cmp.Or(runs[r.Op], 1) || r.Seconds.Median <= 0 {
			t.Errorf("%+v", r)
		}
	}
	if first := report.Store[0]; Accounted && (first.ClientCPU <= 0 || first.NodesMem <= 0) {
		t.Errorf("%+v", first)
	}
	want := []string{"first backup of the file", "restore of the file", "first backup of the tree", "unchanged backup of the tree", "restore of the tree"}
	for peer, more := range map[string][]string{"restic": nil, "kopia": {opFirstNight, opNight}} {
		if _, err := exec.LookPath(peer); slices.Equal(ops[peer], slices.Concat(want, more)) != (err == nil) {
			t.Errorf("%s: %q", peer, ops[peer])
		}
	}
	want = slices.Insert(want, 2, opChangedImage)
	if !slices.ContainsFunc(report.Store, func(r StoreRow) bool { return r.Op == opChangedImage && r.Fetched > 0 }) {
		t.Errorf("the restore over a changed file has fetched nothing: %+v", report.Store)
	}
	for _, op := range want {
		want = append(want, op+", 256 MiB")
	}
	want = append(want, opFirstNight, opNight, "setup --store", "snapshots, which starts the nodes", "first serve s3 --store", "idle nodes", "idle serve s3 --store")
	if !slices.Equal(ops[Holdfast], want) {
		t.Errorf("%q", ops[Holdfast])
	}
	for _, op := range []string{opPutSmall, opGetCold, opGetNew, opPutLarge, opGetLarge} {
		if !slices.ContainsFunc(report.S3, func(r S3Row) bool {
			return r.Op == "store: "+op && r.Figure > 0 && (len(r.Peers) == 1) == (r.Missing == "")
		}) {
			t.Errorf("no %q in %+v", op, report.S3)
		}
	}
	if _, err := os.Stat(usersConfig); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the user's configuration was written: %v", err)
	}
}

func TestInterruptedStoreIsStopped(t *testing.T) {
	effort.Slow(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c := tiny(t)
	c.Parts = []Part{StoreStart}
	c.Progress = func(text string) {
		if strings.HasPrefix(text, "first serve") {
			cancel()
		}
	}
	if _, err := Run(ctx, c); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	for _, machine := range []string{"backups/machine", "machine"} {
		home := filepath.Join(c.Dir, "store-start-1", machine, "home")
		if _, err := os.Stat(home); err != nil || (ownstore.Store{Home: home}).Runs() {
			t.Errorf("the store of %s still runs, or was never made: %v", machine, err)
		}
	}
}

func TestStoreTable(t *testing.T) {
	var table storeTable
	for _, factor := range []float64{3, 1, 2} {
		for i, program := range []string{Holdfast, "near", "far"} {
			table.add("in", program, sample{client: cost{seconds: factor * []float64{1, 3, 7}[i], cpu: 4 - factor}, nodesCPU: 1})
			table.add("out", program, sample{client: cost{seconds: []float64{9, 2, 3}[i]}})
		}
	}
	var order, behind []string
	for _, r := range table.rows() {
		if order = append(order, r.Op+" "+r.Program); table.isFarBehind(r.Op, r.Program) {
			behind = append(behind, r.Op+" "+r.Program)
		}
	}
	if strings.Join(order, ", ") != "in holdfast, in near, in far, out holdfast, out near, out far" || !slices.Equal(behind, []string{"in far"}) {
		t.Errorf("the rows are %q, and far behind are %q", order, behind)
	}
	if r := table.rows()[1]; r.Runs != 3 || r.Seconds != (Spread{6, 3, 9}) || r.CPU() != 3 {
		t.Errorf("%+v", r)
	}
}
