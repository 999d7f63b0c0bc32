//go:build slow

package nodeconfig

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A file that is written again within one tick of the clock, at the same length, is noticed.
func TestWatchedWithinATick(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte("one"), 0o600))
	w, err := Watch(path, func(path string) (string, error) {
		text, err := os.ReadFile(path)
		return string(text), err
	}, slog.New(slog.DiscardHandler))
	must(t, err)
	tick := w.info.ModTime()
	must(t, os.WriteFile(path, []byte("two"), 0o600))
	must(t, os.Chtimes(path, tick, tick))
	if !w.Reload() || w.Get() != "two" || w.Reload() {
		t.Errorf("%q", w.Get())
	}
	long := tick.Add(-time.Hour)
	must(t, os.Chtimes(path, long, long))
	w.Reload()
	must(t, os.WriteFile(path, []byte("abc"), 0o600))
	must(t, os.Chtimes(path, long, long)) // which nobody does: an old file is not read each time
	if w.Reload() || w.Get() != "two" {
		t.Errorf("%q", w.Get())
	}
}

// A file that could not be read for a moment is read again, though it has not changed.
func TestWatchedIsTriedAgain(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte("one"), 0o600))
	var failing error
	w, err := Watch(path, func(path string) (string, error) {
		text, err := os.ReadFile(path)
		return string(text), errors.Join(err, failing)
	}, slog.New(slog.DiscardHandler))
	must(t, err)
	failing = errors.New("too many open files")
	must(t, os.WriteFile(path, []byte("three"), 0o600))
	if w.Reload() || w.Get() != "one" || w.Err() == nil {
		t.Errorf("%q, %v", w.Get(), w.Err())
	}
	failing = nil
	if !w.Reload() || w.Get() != "three" || w.Err() != nil || w.Reload() {
		t.Errorf("%q, %v", w.Get(), w.Err())
	}
}
