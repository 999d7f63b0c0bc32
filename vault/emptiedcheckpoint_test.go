//go:build slow

package vault_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/retention"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
)

// The first backup of a disk is interrupted, and the disk is not mounted when it is run again. It is
// missed, and a policy keeps the checkpoint, which has the only copy.
func TestDiskOfACheckpointIsMissed(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	disk, etc := filepath.Join(t.TempDir(), "disk"), t.TempDir()
	photo, last := filepath.Join(disk, "photo"), filepath.Join(etc, "z")
	err := errors.Join(os.Mkdir(disk, 0o755), os.WriteFile(photo, noise(5, 100_000), 0o644), os.WriteFile(last, []byte("text"), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var c checkpoints
	stop := archiver.Options{Workers: 1, Progress: func(e snapshot.Event) {
		if e.Action == snapshot.Started && e.Path == snapshot.PathIn(last) {
			cancel()
		}
	}}
	_, err = runBackup(m, ctx, backuprun.Backup{Paths: []string{disk, etc}, KeepBytes: 1, Archive: stop}, &c)
	if !errors.Is(err, context.Canceled) || len(c.made) != 1 {
		t.Fatalf("%d checkpoints, %v", len(c.made), err)
	}
	if err := os.Remove(photo); err != nil {
		t.Fatal(err)
	}
	r, err := runBackup(m, t.Context(), backuprun.Backup{Paths: []string{disk, etc}}, nil)
	if err != nil || r.Outcome() != backuprun.OutcomeEmptied {
		t.Errorf("the outcome is %q, %v", r.Outcome(), err)
	}
	choice, err := m.Synced().Forget.Choose(t.Context(), forget.Forget{Policy: retention.Policy{Last: 1}})
	if err != nil || len(choice.Leave) > 0 {
		t.Errorf("%d snapshots go, %v", len(choice.Leave), err)
	}
}

// The same where the machine has another name at each start, as a container has.
func TestDiskOfACheckpointUnderAnotherName(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	disk, etc := t.TempDir(), t.TempDir()
	photo, last := filepath.Join(disk, "photo"), filepath.Join(etc, "z")
	if err := errors.Join(os.WriteFile(photo, noise(5, 100_000), 0o644), os.WriteFile(last, []byte("text"), 0o644)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var c checkpoints
	stop := archiver.Options{Workers: 1, Progress: func(e snapshot.Event) {
		if e.Action == snapshot.Started && e.Path == snapshot.PathIn(last) {
			cancel()
		}
	}}
	paths := []string{disk, etc}
	_, err := runBackup(m, ctx, backuprun.Backup{Host: "first", Paths: paths, KeepBytes: 1, Archive: stop}, &c)
	if !errors.Is(err, context.Canceled) || len(c.made) != 1 {
		t.Fatalf("%d checkpoints, %v", len(c.made), err)
	}
	if err := os.Remove(photo); err != nil {
		t.Fatal(err)
	}
	for _, b := range []backuprun.Backup{{Host: "second"}, {Host: "third", AllowEmpty: true}, {Host: "fourth"}} {
		b.Paths = paths
		if r, err := runBackup(m, t.Context(), b, nil); err != nil || (r.Outcome() == backuprun.OutcomeEmptied) != (b.Host == "second") {
			t.Errorf("%s: the outcome is %q, %v", b.Host, r.Outcome(), err)
		}
	}
}

// A given path has held files only under another name than the machine had before, and has again.
func TestPathUnderAnEarlierName(t *testing.T) {
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	disk := t.TempDir()
	photo := filepath.Join(disk, "photo")
	run := func(host string, want bool) {
		t.Helper()
		if r, err := runBackup(m, t.Context(), backuprun.Backup{Host: host, Paths: []string{disk}}, nil); err != nil || (r.Outcome() == backuprun.OutcomeEmptied) != want {
			t.Errorf("host %q: the outcome is %q, %v", host, r.Outcome(), err)
		}
	}
	run("", false)
	if err := os.WriteFile(photo, []byte("text"), 0o644); err != nil {
		t.Fatal(err)
	}
	run("b", false)
	if err := os.Remove(photo); err != nil {
		t.Fatal(err)
	}
	run("", true)
}
