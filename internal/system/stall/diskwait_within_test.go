package stall

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

// hang leaves a call hanging at a path until the returned function is called.
func hang(t *testing.T, w DiskWatch, path string) (resume func()) {
	t.Helper()
	resumed := make(chan struct{})
	if _, err := Within(w, path, 0, func() (int, error) { <-resumed; return 0, nil }); !errors.Is(err, ErrHung) {
		t.Fatalf("a call that hangs gave %v", err)
	}
	for !w.noteOf(path).isHeld() {
		<-time.After(time.Millisecond)
	}
	return func() { close(resumed) }
}

func TestNoCallJoinsOneThatHangs(t *testing.T) {
	w := DiskWatch(filepath.Join(t.TempDir(), "silent"))
	resume := hang(t, w, "/mnt/a")
	if _, err := Within(w, "/mnt/a", 0, func() (int, error) { t.Error("the silent disk was touched"); return 0, nil }); !errors.Is(err, ErrHung) {
		t.Errorf("the silent disk gave %v", err)
	}
	if got, err := Within(w, "/mnt/b", SpinUp, func() (int, error) { return 2, nil }); got != 2 || err != nil {
		t.Errorf("another disk gave %d, %v", got, err)
	}
	go resume()
	if got, err := Within(w, "/mnt/a", SpinUp, func() (int, error) { return 1, nil }); got != 1 || err != nil {
		t.Errorf("the disk that woke up gave %d, %v", got, err)
	}
}

func TestTheMinuteIsSharedAndAnOldNoteIsIgnored(t *testing.T) {
	w := DiskWatch(t.TempDir())
	n, now := w.noteOf("/mnt/a"), time.Now()
	long := now.Add(-time.Hour)
	if err := os.WriteFile(string(n), strconv.AppendInt(nil, long.UnixMilli(), 10), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := n.since(now); got.UnixMilli() != long.UnixMilli() {
		t.Errorf("a confirmed silence began at %v", got)
	}
	if err := os.Chtimes(string(n), long, long); err != nil {
		t.Fatal(err)
	}
	if got := n.since(now); !got.Equal(now) {
		t.Errorf("after a reboot, the disk's time counts from %v", got)
	}
}
