//go:build slow

package bench

import (
	"math"
	"os"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
)

// TestFeatures runs every row at a tiny scale. The peers are left out, since their commands depend on their versions.
func TestFeatures(t *testing.T) {
	effort.Slow(t)
	c := tiny(t)
	c.Parts, c.Snapshots = []Part{Features, Aged, Year, Cluster}, 5
	report, err := Run(t.Context(), c)
	must(t, err)
	var ops []string
	for _, r := range report.Store {
		ops = append(ops, r.Op)
		if r.Program != Holdfast || r.Runs != 1 || r.Seconds.Median <= 0 {
			t.Errorf("%+v", r)
		}
	}
	lastOfEachPart := []string{
		"check of a tiny vault", "compact --now", "dump of one of its files", "recovery of large files from that copy",
		"S3: DeleteObjects", "Go: 100 small Gets", "page: search, aged", "compact --now, aged",
		"Go: a night in which a folder drops out, 365 nights", "restore of the tree, 4 nodes", "S3: DeleteObjects, 4 nodes",
	}
	for _, op := range lastOfEachPart {
		if !slices.Contains(ops, op) {
			t.Errorf("no %q in %q", op, ops)
		}
	}
}

func TestFailedJobEndsItsPart(t *testing.T) {
	b := &bench{Config: Config{Progress: func(string) {}}}
	step := b.features(func(f *featureRound) {
		f.row("good", timed(Holdfast, nodes{}, func() error { return nil }), job{})
		f.row("bad", timed(Holdfast, nodes{}, func() error { return os.ErrClosed }))
		f.row("later", timed(Holdfast, nodes{}, func() error { return nil }))
	})
	err := step(t.Context(), t.TempDir())
	rows := b.storeTable.rows()
	if err == nil || len(rows) != 1 {
		t.Errorf("the error is %v, and the rows are %+v", err, rows)
	}
}

func TestMeanShare(t *testing.T) {
	row := func(op, program string, seconds float64) StoreRow {
		return StoreRow{Op: op, Program: program, Seconds: Spread{Median: seconds}}
	}
	mean, compared := MeanShare([]StoreRow{
		row("in", Holdfast, 1), row("in", "far", 16), row("in", "near", 8),
		row("out", Holdfast, 2), row("out", "near", 1),
		row("alone", Holdfast, 100),
	})
	if compared != 2 || math.Abs(mean-0.5) > 1e-9 {
		t.Errorf("the mean of %d operations is %v", compared, mean)
	}
}
