//go:build slow

package vault_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
)

// As TestDiskOfACheckpointIsMissed, where an empty file marks the mount point: for a disk that is given,
// also by other rules, for one below a given path, and after a job that excludes it.
func TestMountOfACheckpointIsMissed(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	for _, how := range []string{"given", "below", "other job"} {
		t.Run(how, func(t *testing.T) {
			home, err := os.MkdirTemp(effort.Disk, "home") //nolint:usetesting // t.TempDir may be below /dev, where a backup ignores mounts
			if err != nil {
				t.Fatal(err)
			}
			defer os.RemoveAll(home)
			disk, last := filepath.Join(home, "disk"), filepath.Join(home, "z")
			if err := errors.Join(os.Mkdir(disk, 0o755), os.WriteFile(disk+"/not-mounted", nil, 0o644), os.WriteFile(last, []byte(how), 0o644)); err != nil {
				t.Fatal(err)
			}
			if err := unix.Mount("none", disk, "tmpfs", 0, ""); err != nil {
				t.Skip("mount:", err)
			}
			defer unix.Unmount(disk, unix.MNT_DETACH)
			if err := os.WriteFile(disk+"/photo", []byte(home), 0o644); err != nil {
				t.Fatal(err)
			}
			paths := []string{home}
			if how == "given" {
				paths = []string{disk, last}
			}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var c checkpoints
			stop := archiver.Options{Workers: 1, Progress: func(e snapshot.Event) {
				if e.Action == snapshot.Started && e.Path == last {
					cancel()
				}
			}}
			if _, err = runBackup(m, ctx, backuprun.Backup{Paths: paths, KeepBytes: 1, Archive: stop}, &c); !errors.Is(err, context.Canceled) || len(c.made) != 1 {
				t.Fatalf("%d checkpoints, %v", len(c.made), err)
			}
			if err := unix.Unmount(disk, unix.MNT_DETACH); err != nil {
				t.Fatal(err)
			}
			night := func(b backuprun.Backup, want backuprun.Outcome) {
				t.Helper()
				b.Paths = paths
				if r, err := runBackup(m, t.Context(), b, nil); err != nil || r.Outcome() != want {
					t.Errorf("the outcome is %q, want %q; %v", r.Outcome(), want, err)
				}
			}
			if how == "other job" {
				without, err := snapshot.NewMatcher([]string{disk}, nil)
				if err != nil {
					t.Fatal(err)
				}
				night(backuprun.Backup{Archive: archiver.Options{Exclude: without}}, backuprun.OutcomeDone)
			}
			if how == "given" {
				night(backuprun.Backup{Archive: archiver.Options{ExcludeCaches: true}}, backuprun.OutcomeEmptied)
			}
			night(backuprun.Backup{}, backuprun.OutcomeEmptied)
			if how == "given" {
				night(backuprun.Backup{AllowEmpty: true}, backuprun.OutcomeDone)
				night(backuprun.Backup{}, backuprun.OutcomeDone)
			}
		})
	}
}
