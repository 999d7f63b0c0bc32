package restorer

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// A file whose data may not be on the disk yet is not taken for a restored one, whatever the
// next run is to overwrite. In the end all have their own times.
func TestUnflushedIsNotRestored(t *testing.T) {
	m := snapshottest.NewMemStore()
	var nodes []snapshot.Node
	for _, name := range []string{"a", "b"} {
		n := m.PutFile(t, name, []byte("content of "+name))
		n.MTime = snapshot.Time{1_700_000_000, 5}
		nodes = append(nodes, n)
	}
	d := snapshot.Node{Name: []byte("dir"), Type: snapshot.Dir, Mode: 0o100, MTime: snapshot.Time{9, 10}, Tree: m.PutTree(t, nodes...)}
	root := m.PutTree(t, append(nodes, d)...)
	target := t.TempDir()
	snapshottest.UnlockAtEnd(t, target)
	again := func(o Overwrite) Summary {
		return restore(t, m, root, "", Options{Target: target, Overwrite: o, DryRun: true})
	}
	looked := false
	restore(t, m, root, "", Options{Target: target, Workers: 1, Sync: true, Progress: func(e snapshot.Event) {
		if e.Action != snapshot.Done || e.Path != "/dir/b" {
			return
		}
		looked = true
		if _, err := os.Stat(filepath.Join(target, "dir/b")); err != nil {
			t.Error(err)
		}
		for _, o := range []Overwrite{IfChanged, Never} {
			if sum := again(o); flushesAll && sum.Skipped > 0 {
				t.Errorf("%v: %d files are taken for restored before they are on the disk", o, sum.Skipped)
			}
		}
	}})
	if err := os.Chmod(filepath.Join(target, "dir"), 0o700); err != nil { // a dry run opens up no folder
		t.Fatal(err)
	}
	if sum := again(IfChanged); !looked || sum.Skipped != 4 {
		t.Errorf("after the restore: %+v", sum)
	}
	for _, name := range []string{"a", "b", "dir/a", "dir/b"} {
		if info, err := os.Stat(filepath.Join(target, name)); err != nil || !info.ModTime().Equal(time.Unix(1_700_000_000, 5)) {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}
}

// What was changed or removed while its data was on the way to the disk is left alone.
func TestLateTimeLeavesChanges(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.PutTree(t, m.PutFile(t, "changed", []byte("one")), m.PutFile(t, "removed", []byte("two")), m.PutFile(t, "z", []byte("three")))
	target := t.TempDir()
	path := filepath.Join(target, "changed")
	restore(t, m, root, "", Options{Target: target, Workers: 1, Sync: true, Progress: func(e snapshot.Event) {
		if e.Action != snapshot.Done || e.Path != "/z" {
			return
		}
		if err := os.WriteFile(path, []byte("another"), 0o600); err != nil {
			t.Error(err)
		}
		if err := os.Remove(filepath.Join(target, "removed")); err != nil {
			t.Error(err)
		}
	}})
	if info, err := os.Stat(path); err != nil || time.Since(info.ModTime()) > time.Minute {
		t.Errorf("the time of a changed file: %v, %v", info, err)
	}
}

// The system reports a lost write once, so the next flush succeeds. A file that was being written
// when a flush failed must not count as restored in the next run. A later one does.
func TestFailedFlushLeavesFilesUnfinished(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.PutTree(t, m.PutFile(t, "during", []byte("one")), m.PutFile(t, "later", []byte("two")))
	target := t.TempDir()
	broken, err := filesys.OpenFolder(target)
	must(t, err)
	broken.Release()
	var run *restoring
	run = newRestoring(m.Source(), Options{Target: target, Workers: 1, Sync: true, Progress: func(e snapshot.Event) {
		if e.Action != snapshot.Started || e.Path != "/during" {
			return
		}
		use := func(d *disk) {
			run.mu.Lock()
			defer run.mu.Unlock()
			run.disks = []*disk{d}
		}
		use(&disk{folder: broken})
		if run.settleTimes() == nil && run.top.disk.flushed {
			t.Error("the flush has not failed")
		}
		use(run.top.disk)
	}})
	defer run.releaseDisks()
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	run.cancel = cancel
	top, err := filesys.OpenFolder(target)
	must(t, err)
	n := &snapshot.Node{Type: snapshot.Dir, Tree: root}
	must(t, run.begin(top, nil, n))
	must(t, run.all(ctx, n, nil))
	if !run.top.disk.flushed {
		t.Skip("files are flushed one by one on this disk")
	}
	if sum := restore(t, m, root, "", Options{Target: target}); sum.Files != 1 || sum.Skipped != 1 {
		t.Errorf("the next run writes %d files and skips %d, want 1 and 1", sum.Files, sum.Skipped)
	}
}
