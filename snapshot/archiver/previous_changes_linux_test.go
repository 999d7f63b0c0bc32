package archiver

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// A backup that builds on the last one stores the same tree as one that reads every file, whatever has changed.
// All folders have the same names and all files the same size and mtime, so that no file may be taken for another.
func TestIncrementalBackupMissesNoChange(t *testing.T) {
	rng, dir, m := snapshottest.NewRandom(t), t.TempDir(), snapshottest.NewMemStore()
	same := time.Unix(1_700_000_000, 1)
	write := func(path string) error {
		snapshottest.PutFile(t, path, fmt.Sprintf("%08x", rng.Uint32()))
		return os.Chtimes(path, same, same)
	}
	folders := []string{"", "a", "a/a", "a/b", "ab", "b", "b/a"}
	pick := func() string {
		return filepath.Join(dir, folders[rng.IntN(len(folders))], []string{"0", "a0", "z"}[rng.IntN(3)])
	}
	changes := []func(string) error{
		write, os.Remove,
		func(path string) error { return os.Chmod(path, 0o600|os.FileMode(rng.IntN(0o100))) },
		func(path string) error { return os.Rename(path, pick()) },
		func(path string) error { return os.Link(path, pick()) },
		func(path string) error { return unix.Setxattr(path, "user.a", snapshottest.DrawBytes(rng, 3), 0) },
		func(string) error { return unix.Renameat2(0, dir+"/a", 0, dir+"/b", unix.RENAME_EXCHANGE) },
	}
	for range 60 {
		must(t, write(pick()))
	}
	last, _ := archive(t, m, Options{}, dir)
	count := new(snapshot.Counters)
	for round := range 40 {
		awaitNextStamp(t)
		for range rng.IntN(4) {
			_ = changes[rng.IntN(len(changes))](pick()) // the file may be gone
		}
		var beside sync.WaitGroup
		p := NewPrevious(m.Source(), last, muchLater())
		p.ReadBeside(&beside)
		last, _ = archive(t, m, Options{Unchanged: p.Unchanged, Compare: p, Counters: count}, dir)
		beside.Wait()
		if full, _ := archive(t, m, Options{}, dir); snapshottest.Find(t, m, last, dir).Tree != snapshottest.Find(t, m, full, dir).Tree {
			t.Fatalf("round %d gives another tree than a full backup", round)
		}
	}
	if count.Skipped.Load() < count.Files.Load()/2 {
		t.Errorf("only %d of %d files were skipped", count.Skipped.Load(), count.Files.Load())
	}
}

// awaitNextStamp returns when the clock that stamps files has passed the present.
func awaitNextStamp(t *testing.T) {
	var coarse unix.Timespec
	for now := time.Now().UnixNano(); coarse.Nano() <= now; time.Sleep(time.Millisecond) {
		must(t, unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &coarse))
	}
}

// More unchanged files than may wait, in one folder and before each of many nested ones, do not stop the walk.
func TestManyUnchangedFilesAreAllWritten(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	at := dir
	for _, files := range []int{250, 250, 250, 250, 250, waiting + 100} {
		snapshottest.PutFile(t, at+"/0", "")
		for i := 1; i < files; i++ {
			must(t, os.Link(at+"/0", fmt.Sprint(at, "/", i)))
		}
		at += "/z"
	}
	first, want := archive(t, m, Options{}, dir)
	m.Files = 0
	second, got := archive(t, m, Options{Unchanged: NewPrevious(m.Source(), first, muchLater()).Unchanged}, dir)
	if snapshottest.Find(t, m, first, dir).Tree != snapshottest.Find(t, m, second, dir).Tree || got != want || m.Files != 0 {
		t.Errorf("another tree, or %d files were read: %+v", m.Files, got)
	}
}
