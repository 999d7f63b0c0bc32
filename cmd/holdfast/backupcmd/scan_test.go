//go:build slow

package backupcmd

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
)

// startScanAfter starts the scan of a backup whose predecessor has counted so much.
func startScanAfter(t *testing.T, a *cli.App, b backuprun.Backup, last snapshot.Stats) *scan {
	t.Helper()
	b.Archive.Counters = new(snapshot.Counters)
	s := startScan(t.Context(), a, &b)
	if b.Expects != nil {
		b.Expects(last)
	}
	return s
}

// The sources are walked for the bar's sake only when the backup takes long enough
// for somebody to look at it.
func TestScan(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "file"), make([]byte, 1000), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		app    *cli.App
		backup backuprun.Backup
		wait   time.Duration
		want   int64
	}{
		"a program, at once":  {&cli.App{JSON: true}, backuprun.Backup{Paths: []string{dir}}, 900 * time.Millisecond, 0},
		"a program, later":    {&cli.App{JSON: true}, backuprun.Backup{Paths: []string{dir}}, 1100 * time.Millisecond, 1000},
		"a pipe, at once":     {&cli.App{}, backuprun.Backup{Paths: []string{dir}}, 14 * time.Second, 0},
		"a pipe, later":       {&cli.App{}, backuprun.Backup{Paths: []string{dir}}, 16 * time.Second, 1000},
		"nobody wants to see": {&cli.App{Quiet: true}, backuprun.Backup{Paths: []string{dir}}, time.Hour, 0},
		"a stream":            {&cli.App{JSON: true}, backuprun.Backup{Stream: new(bytes.Buffer)}, time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.app.Err = new(bytes.Buffer)
				s := startScanAfter(t, c.app, c.backup, snapshot.Stats{})
				time.Sleep(c.wait)
				synctest.Wait()
				if got := s.bytes(); got != c.want {
					t.Errorf("%d bytes after %v, not %d", got, c.wait, c.want)
				}
				s.stop()
			})
		})
	}
}

// The totals of the previous snapshot spare the walk, until the backup has clearly outgrown them.
func TestScanTakesPreviousTotals(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "file"), make([]byte, 1000), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ files, bytes, wantFiles, wantBytes int64 }{
		"unchanged":       {200, 500, 200, 500},
		"a little larger": {201, 504, 201, 504},
		"more bytes":      {100, 600, 1, 1000},
		"more files":      {300, 100, 1, 1000},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := startScanAfter(t, &cli.App{JSON: true}, backuprun.Backup{Paths: []string{dir}}, snapshot.Stats{Files: 200, Bytes: 500})
				defer s.stop()
				synctest.Wait()
				if s.files() != 200 || s.bytes() != 500 {
					t.Errorf("%d files and %d bytes at the start", s.files(), s.bytes())
				}
				s.done.Files.Store(c.files)
				s.done.SkippedBytes.Store(c.bytes)
				<-time.After(time.Minute)
				synctest.Wait()
				if s.files() != c.wantFiles || s.bytes() != c.wantBytes {
					t.Errorf("%d files and %d bytes", s.files(), s.bytes())
				}
			})
		})
	}
}

func TestScanTellsItsEnd(t *testing.T) {
	a, out, _ := clitest.New()
	a.JSON, a.Verbose = true, 2
	if err := a.Compat.Set("restic"); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		s := startScanAfter(t, a, backuprun.Backup{Paths: []string{"scan_test.go"}}, snapshot.Stats{Files: 5, Bytes: 5})
		<-time.After(2 * patience(a))
		s.stop()
	})
	if text := out.String(); !strings.Contains(text, `"action":"scan_finished"`) || !strings.Contains(text, `"total_files":1`) {
		t.Errorf("got %q", text)
	}
}
