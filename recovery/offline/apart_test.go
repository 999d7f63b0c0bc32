//go:build slow

package offline

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestNothingIsWrittenToTheDisks(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	inside, outside := filepath.Join(w.volume(1), "new"), t.TempDir()
	if new(Apart).Check(w.cfg.Disks, outside, "") != nil ||
		!errors.Is(new(Apart).Check(w.cfg.Disks, inside), ErrOnDisks) || !errors.Is(new(Apart).Check(w.cfg.Disks, outside, inside), ErrOnDisks) {
		t.Error("only a path inside a volume is to be refused")
	}
	snap := w.named(v, newest).Snapshot
	for name, want := range map[string][2]bool{"other": {}, "machine-1": {true, false}, "docs": {false, true}} {
		var a Apart
		target := t.TempDir()
		if err := os.Symlink(w.volume(1), filepath.Join(target, name)); err != nil {
			t.Skip(err)
		}
		w.must(a.Check(w.cfg.Disks, target))
		hosts, one := a.CheckHosts(t.Context(), v), a.CheckSnapshot(t.Context(), v, snap, "/srv/shop")
		if [2]bool{errors.Is(hosts, ErrOnDisks), errors.Is(one, ErrOnDisks)} != want {
			t.Errorf("a volume at %s: %v, %v", name, hosts, one)
		}
	}
	src := v.Read(nil)
	defer src.Close()
	if len(src.SnapshotsOf(snap.Info.Root)) == 0 {
		t.Error("the source does not know the snapshot of its tree")
	}
}
