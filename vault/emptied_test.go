package vault_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/snapshot"
)

// TestEmptiedSource: a given path that held files and holds none is listed in the snapshot
// until it holds some again, or until somebody says that it is meant to be empty.
func TestEmptiedSource(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := newNetwork(t, 4, 4)
	m := createVault(t, n)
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
		{name: "its folder is gone too, and the cache", before: func() { os.Remove(disk); os.RemoveAll(m.home.Cache) }, emptied: []string{disk}},
		{name: "not a byte anywhere", before: func() { os.Truncate(dump, 0) }, emptied: []string{disk, home}},
		{name: "mounted again", before: func() { write(filepath.Join(disk, "photos/1"), "photo"); write(dump, "rows") }},
		{name: "a dump has failed", before: func() { os.Truncate(dump, 0) }, emptied: []string{home}},
		{name: "and again, without the cache", before: func() { os.RemoveAll(m.home.Cache) }, emptied: []string{home}},
		{name: "it works", before: func() { write(dump, "rows") }},
		{name: "emptied on purpose", before: func() { os.RemoveAll(filepath.Join(disk, "photos")) }, allow: true},
		{name: "and so it stays", before: func() {}},
	} {
		night.before()
		r, err := m.run(t.Context(), vault.Backup{Paths: []string{disk, home}, AllowEmpty: night.allow}, nil)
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
	other := snapshot.ArchiveOptions{ExcludeCaches: true}
	for _, rules := range []snapshot.ArchiveOptions{other, {}} {
		if rules.ExcludeCaches {
			write(filepath.Join(disk, "1"), "photo")
		}
		r, err := m.run(t.Context(), vault.Backup{Paths: []string{disk, home}, Archive: rules}, nil)
		if err != nil || (len(r.Snapshot.Emptied) == 0) != rules.ExcludeCaches {
			t.Errorf("two jobs: %q is marked as emptied, %v", r.Snapshot.Emptied, err)
		}
		os.Remove(filepath.Join(disk, "1"))
	}
	// A device that may only add cannot read its last snapshot. Its cache may be gone every night.
	host := m.joined("host", devices.NewDevice{Rights: ledger.Append})
	for _, want := range []int{0, 1} {
		r, err := host.run(t.Context(), vault.Backup{Paths: []string{home}}, nil)
		if err != nil || len(r.Snapshot.Emptied) != want {
			t.Errorf("a device that cannot read: %q is marked as emptied, not %d paths, %v", r.Snapshot.Emptied, want, err)
		}
		os.RemoveAll(dump)
		os.RemoveAll(host.home.Cache)
	}
	// Of a list a folder counts, and a file that is gone does not.
	write(filepath.Join(disk, "1"), "photo")
	write(dump, "rows")
	list := []string{disk, dump, filepath.Join(home, "other")}
	write(list[2], "other")
	for _, want := range []int{0, 1} {
		r, err := m.run(t.Context(), vault.Backup{Paths: list, Archive: snapshot.ArchiveOptions{Listed: list}}, nil)
		if err != nil || len(r.Snapshot.Emptied) != want {
			t.Errorf("a list: %q is marked as emptied, not %d paths, %v", r.Snapshot.Emptied, want, err)
		}
		os.Remove(filepath.Join(disk, "1"))
		os.Remove(dump)
	}
	if _, err := m.run(t.Context(), vault.Backup{Name: "dump.sql", Stream: strings.NewReader("")}, nil); !errors.Is(err, vault.ErrEmptyStream) {
		t.Errorf("an empty stream: %v", err)
	}
	if _, err := m.run(t.Context(), vault.Backup{Name: "dump.sql", Stream: strings.NewReader(""), AllowEmpty: true}, nil); err != nil {
		t.Errorf("an empty stream that is allowed: %v", err)
	}
}

// A pattern of the shell, such as /home/*, gives a job other paths beside its disk each night.
func TestEmptiedAmongChangingPaths(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, disk := createVault(t, newNetwork(t, 4, 4)), t.TempDir()
	for i, night := range []struct {
		content string
		allow   bool
		emptied int
	}{{content: "x"}, {emptied: 1}, {emptied: 1}, {allow: true}, {}, {content: "x"}, {emptied: 1}} {
		home := t.TempDir()
		for dir, content := range map[string]string{home: "text", disk: night.content} {
			if err := os.WriteFile(filepath.Join(dir, "file"), []byte(content), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		r, err := m.run(t.Context(), vault.Backup{Paths: []string{disk, home}, AllowEmpty: night.allow}, nil)
		if err != nil || len(r.Snapshot.Emptied) != night.emptied {
			t.Errorf("night %d: %q is marked as emptied; %v", i, r.Snapshot.Emptied, err)
		}
	}
}

// The same holds if the job returns to paths that it had before the disk held files, or cannot read the disk at first.
func TestEmptiedAmongEarlierPaths(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, disk, homes := createVault(t, newNetwork(t, 4, 4)), t.TempDir(), []string{t.TempDir(), t.TempDir(), t.TempDir()}
	for i, night := range []struct {
		home, emptied int
		content       string
		gone, allow   bool
	}{
		{}, {home: 1, content: "x"}, {emptied: 1}, {emptied: 1},
		{home: 2, gone: true, emptied: 1}, {home: 2, emptied: 1}, {allow: true}, {},
	} {
		for dir, content := range map[string]string{homes[night.home]: "text", disk: night.content} {
			if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "file"), []byte(content), 0o644)); err != nil {
				t.Fatal(err)
			}
		}
		if night.gone {
			os.RemoveAll(disk)
		}
		r, err := m.run(t.Context(), vault.Backup{Paths: []string{disk, homes[night.home]}, AllowEmpty: night.allow}, nil)
		if err != nil || len(r.Snapshot.Emptied) != night.emptied {
			t.Errorf("night %d: %q is marked as emptied, outcome %s; %v", i, r.Snapshot.Emptied, r.Outcome(), err)
		}
	}
}

// One job fills a folder, backs it up and clears it; another always finds it empty, and allows that once.
func TestAllowedEmptyBesideAnotherJob(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, dumps, home := createVault(t, newNetwork(t, 4, 4)), t.TempDir(), t.TempDir()
	alone, both := []string{dumps}, []string{dumps, home}
	for i, run := range []struct {
		paths   []string
		content string
		allow   bool
		emptied int
	}{
		{paths: alone, content: "x"}, {paths: both, allow: true},
		{paths: alone, content: "x"}, {paths: both},
		{paths: alone, emptied: 1}, {paths: both},
		{paths: both, content: "x"}, {paths: both, emptied: 1},
	} {
		for dir, content := range map[string]string{home: "text", dumps: run.content} {
			if err := os.WriteFile(filepath.Join(dir, "file"), []byte(content), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		r, err := m.run(t.Context(), vault.Backup{Paths: run.paths, AllowEmpty: run.allow}, nil)
		if err != nil || len(r.Snapshot.Emptied) != run.emptied {
			t.Errorf("run %d: %q is marked as emptied; %v", i, r.Snapshot.Emptied, err)
		}
	}
}
