//go:build slow

package vault_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

// TestEmptiedSource: a given path that held files and holds none is listed in the snapshot
// until it holds some again, or until somebody says that it is meant to be empty.
func TestEmptiedSource(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	dir := t.TempDir()
	disk, home, dump := filepath.Join(dir, "disk"), filepath.Join(dir, "home"), filepath.Join(dir, "home", "dump")
	write := func(path, text string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write(filepath.Join(disk, "photos/1"), "photo")
	write(dump, "rows")
	for _, night := range []struct {
		name    string
		before  func()
		allow   bool
		emptied []string
	}{
		{name: "full", before: func() {}},
		{name: "not mounted", before: func() { os.RemoveAll(filepath.Join(disk, "photos")) }, emptied: []string{disk}},
		{name: "its folder is gone too, and the cache", before: func() { os.Remove(disk); os.RemoveAll(m.Home.Cache) }, emptied: []string{disk}},
		{name: "not a byte anywhere", before: func() { os.Truncate(dump, 0) }, emptied: []string{disk, home}},
		{name: "mounted again", before: func() { write(filepath.Join(disk, "photos/1"), "photo"); write(dump, "rows") }},
		{name: "a dump has failed", before: func() { os.Truncate(dump, 0) }, emptied: []string{home}},
		{name: "and again, without the cache", before: func() { os.RemoveAll(m.Home.Cache) }, emptied: []string{home}},
		{name: "it works", before: func() { write(dump, "rows") }},
		{name: "emptied on purpose", before: func() { os.RemoveAll(filepath.Join(disk, "photos")) }, allow: true},
		{name: "and so it stays", before: func() {}},
	} {
		night.before()
		r, err := runBackup(m, t.Context(), backuprun.Backup{Paths: []string{disk, home}, AllowEmpty: night.allow}, nil)
		if err != nil {
			t.Fatal(night.name, err)
		}
		var got []string
		for _, p := range r.Snapshot.Emptied {
			got = append(got, string(p))
		}
		if strings.Join(got, " ") != strings.Join(night.emptied, " ") {
			t.Errorf("%s: %q is marked as emptied, not %q", night.name, got, night.emptied)
		}
	}
	// A job that has last found the disk empty misses what another one has stored since.
	other := archiver.Options{ExcludeCaches: true}
	for _, rules := range []archiver.Options{other, {}} {
		if rules.ExcludeCaches {
			write(filepath.Join(disk, "1"), "photo")
		}
		r, err := runBackup(m, t.Context(), backuprun.Backup{Paths: []string{disk, home}, Archive: rules}, nil)
		if err != nil || (len(r.Snapshot.Emptied) == 0) != rules.ExcludeCaches {
			t.Errorf("two jobs: %q is marked as emptied, %v", r.Snapshot.Emptied, err)
		}
		os.Remove(filepath.Join(disk, "1"))
	}
	// A device that may only add cannot read its last snapshot. Its cache may be gone every night.
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	for _, want := range []int{0, 1} {
		r, err := runBackup(host, t.Context(), backuprun.Backup{Paths: []string{home}}, nil)
		if err != nil || len(r.Snapshot.Emptied) != want {
			t.Errorf("a device that cannot read: %q is marked as emptied, not %d paths, %v", r.Snapshot.Emptied, want, err)
		}
		os.RemoveAll(dump)
		os.RemoveAll(host.Home.Cache)
	}
	// Of a list a folder counts, and a file that is gone does not.
	write(filepath.Join(disk, "1"), "photo")
	write(dump, "rows")
	list := []string{disk, dump, filepath.Join(home, "other")}
	write(list[2], "other")
	for _, want := range []int{0, 1} {
		r, err := runBackup(m, t.Context(), backuprun.Backup{Paths: list, Archive: archiver.Options{Listed: list}}, nil)
		if err != nil || len(r.Snapshot.Emptied) != want {
			t.Errorf("a list: %q is marked as emptied, not %d paths, %v", r.Snapshot.Emptied, want, err)
		}
		os.Remove(filepath.Join(disk, "1"))
		os.Remove(dump)
	}
	if _, err := runBackup(m, t.Context(), backuprun.Backup{Name: "dump.sql", Stream: strings.NewReader("")}, nil); !errors.Is(err, backuprun.ErrEmptyStream) {
		t.Errorf("an empty stream: %v", err)
	}
	if _, err := runBackup(m, t.Context(), backuprun.Backup{Name: "dump.sql", Stream: strings.NewReader(""), AllowEmpty: true}, nil); err != nil {
		t.Errorf("an empty stream that is allowed: %v", err)
	}
}
