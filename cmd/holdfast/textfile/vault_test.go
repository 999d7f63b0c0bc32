//go:build slow

package textfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/vault/catalog"
)

// Every source of the vault is in the metrics of each backup and of status, told apart by who
// reports it: a collector refuses one series in two files.
func TestSourceMetrics(t *testing.T) {
	now := time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	f, path := File{}, filepath.Join(t.TempDir(), "a.prom")
	f.SetSources("db:/srv", []catalog.Source{
		{Device: "web", Host: "web", Paths: []string{"/a", "/b\""}, Last: now.Add(-time.Hour), Due: now.Add(time.Hour), Ended: now.Add(time.Hour)},
		{Device: "old", Host: "old", Paths: []string{"/a"}, Last: now.Add(-time.Hour), Due: now.Add(-time.Hour), Ended: now.Add(-time.Minute), Empty: true},
		{Device: "web", Host: "web", Paths: []string{"/a", "/b\""}, Last: now.Add(-2 * time.Hour)}, // another list there
	}, now)
	if err := f.Write(path); err != nil {
		t.Fatal(err)
	}
	out, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(out), `holdfast_source_empty{reporter="db:/srv",device="web"`); n != 1 {
		t.Errorf("one series comes %d times", n)
	}
	for _, line := range []string{
		`holdfast_source_last_backup_timestamp_seconds{reporter="db:/srv",device="web",host="web",paths="/a /b\""} 1772449200`,
		`holdfast_source_due_timestamp_seconds{reporter="db:/srv",device="web",host="web",paths="/a /b\""} 1772456400`,
		`holdfast_source_empty{reporter="db:/srv",device="web",host="web",paths="/a /b\""} 0`,
		`holdfast_source_empty{reporter="db:/srv",device="old",host="old",paths="/a"} 1`,
	} {
		if !strings.Contains(string(out), line+"\n") {
			t.Errorf("no %s in\n%s", line, string(out))
		}
	}
	if strings.Contains(string(out), `due_timestamp_seconds{reporter="db:/srv",device="old"`) {
		t.Error("a source that was given up is due")
	}
}

// Lists of many files make no labels of megabytes, and stay apart: a collector refuses one series
// that is there twice.
func TestLongListsInMetrics(t *testing.T) {
	long := strings.Repeat("/srv/shop/photos/1.jpeg ", 10_000)
	a, b := Label("paths", long+"a"), Label("paths", long+"b")
	if len(a) > maxLabel+100 || a == b || a != Label("paths", long+"a") {
		t.Errorf("labels of %d and %d bytes, the same: %v", len(a), len(b), a == b)
	}
}
