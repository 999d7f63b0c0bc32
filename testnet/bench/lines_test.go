//go:build slow

package bench

import (
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
)

const tinyLineSize = 64 << 10

// tinyRows runs some parts, at most so many times. While one node hangs, a second one that the machine starves
// is a fault too many, and the command rightly fails.
func tinyRows(t *testing.T, tries int, parts ...Part) []LineRow {
	for {
		c := tiny(t)
		c.Parts, c.Nodes, c.LineSize, c.Grown, c.RoundTrip = parts, 2, tinyLineSize, 2, time.Millisecond
		report, err := Run(t.Context(), c)
		if tries--; err == nil || tries == 0 {
			must(t, err)
			return report.Lines
		}
		t.Log(err)
	}
}

// TestPartsOverLines runs the parts over a line at a tiny scale. It judges counts that no load can lower.
func TestPartsOverLines(t *testing.T) {
	effort.Slow(t)
	if testing.Short() {
		t.Skip("starts processes")
	}
	var got []string
	for _, r := range slices.Concat(tinyRows(t, 1, Upload, Uplinks), tinyRows(t, 4, Hang), tinyRows(t, 1, Grown, Friend)) {
		got = append(got, r.Op)
		if strings.HasPrefix(r.Op, "mount") && r.Missing != "" {
			continue
		}
		if r.RoundTrips <= handshake || r.Up <= 0 || r.Down <= 0 || r.Runs != 1 {
			t.Errorf("%+v", r)
		}
		if r.Op == "first backup" && (r.Figure < 1 || r.Peer != "" || r.Missing != "no comparison: restic is not installed") {
			t.Errorf("%+v", r)
		}
		if r.Part == Uplinks && r.Down < uplinksFactor*tinyLineSize {
			t.Errorf("%+v", r)
		}
	}
	want := []string{
		"first backup", "restore", "first backup", "restore", "first backup, all shards sent", "restore from 2 nodes with 10 Mbit/s each",
		"tiny backup", "tiny backup", "tiny backup, one node hangs", "tiny backup, one node hangs midway",
		"snapshots", "snapshots", "snapshots, one node hangs", "snapshots, one node hangs midway",
		"tiny restore", "tiny restore", "tiny restore, one node hangs", "tiny restore, one node hangs midway",
		"unchanged backup after 2 backups, cold", "unchanged backup after 2 backups, warm", "restore after 2 backups, cold", "restore after 2 backups, warm",
		"mount and ls -R after 2 backups, cold", "mount and ls -R after 2 backups, warm", "snapshots at 3 commits, warm", "get at 3 commits, warm",
		"first copy at a friend", "recovery from a friend",
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestMedianRows(t *testing.T) {
	got := medianRows([]LineRow{{Op: "a", Seconds: 9, RoundTrips: 4}, {Op: "a", RoundTrip: 1, Seconds: 5}, {Op: "a", Seconds: 1, RoundTrips: 5}, {Op: "a", Seconds: 2, Up: 7, RoundTrips: 6}})
	if want := []LineRow{{Op: "a", Seconds: 2, Up: 7, RoundTrips: 4, Runs: 3}, {Op: "a", RoundTrip: 1, Seconds: 5, Runs: 1}}; !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}
