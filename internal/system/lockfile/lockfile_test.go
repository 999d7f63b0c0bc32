package lockfile

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/system/linkguard"
)

func TestOneHolder(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	first, second := New(path), New(path)
	if taken, err := first.TryLock(); !taken || err != nil {
		t.Fatal(taken, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if taken, err := second.TryRLockContext(ctx, time.Millisecond); taken || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("while it is held: %v, %v", taken, err)
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	if taken, err := second.TryLockContext(t.Context(), time.Millisecond); !taken || err != nil || second.Close() != nil {
		t.Errorf("after its release: %v, %v", taken, err)
	}
}

func TestNoFileThroughAPlantedLink(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	path, target := filepath.Join(t.TempDir(), "lock"), filepath.Join(t.TempDir(), "nologin")
	if err := errors.Join(os.Symlink(target, path), os.Lchown(path, 12345, 12345)); err != nil {
		t.Fatal(err)
	}
	if _, err := New(path).TryLock(); !errors.Is(err, linkguard.ErrForeignLink) {
		t.Errorf("the lock was not refused: %v", err)
	}
	if _, err := os.Lstat(target); err == nil {
		t.Error("the link's target was created")
	}
}
