package restorer

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// TestRestorePowerCut copies a disk right after a restore, as a power failure would leave it:
// what its journal knows is there, and data that was never flushed is not. The next run
// takes no file for restored that is not, whether it ends in a hole or not, and also where
// the disk is mounted below the target.
func TestRestorePowerCut(t *testing.T) {
	data := strings.Repeat("0123456789abcdef", 8<<10)
	m := snapshottest.NewMemStore()
	plain, sparse := m.PutFile(t, "plain", []byte(data)), m.PutFile(t, "sparse", []byte(data))
	sparse.Extents, sparse.Size = []int64{0, int64(len(data))}, 1<<20
	plain.MTime, sparse.MTime = snapshot.Time{1_700_000_000, 5}, snapshot.Time{1_700_000_000, 6}
	root := m.PutTree(t, snapshot.Node{Name: []byte("disk"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, plain, sparse)})
	for _, c := range []struct {
		sync bool
		sub  string // restored into the disk itself, or with its folder into the one above
	}{{false, "/disk"}, {true, "/disk"}, {true, ""}} {
		disk := mountImage(t, "mkfs.ext4", "-q")
		into := func(disk string) Options {
			if c.sub == "" {
				disk = filepath.Dir(disk)
			}
			return Options{Target: disk, Sync: c.sync, Overwrite: IfChanged}
		}
		restore(t, m, root, c.sub, into(disk))
		other, err := os.Create(disk + "/other")
		if err != nil {
			t.Fatal(err)
		}
		if err := other.Sync(); err != nil { // commits the journal, and no other file's data
			t.Fatal(err)
		}
		other.Close()
		image, after := filepath.Join(filepath.Dir(disk), "image"), filepath.Join(t.TempDir(), "disk")
		for _, args := range [][]string{{"cp", image, image + "2"}, {"mkdir", after}, {"mount", "-o", "loop", image + "2", after}} {
			if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
				t.Fatalf("%q: %v %s", args, err, out)
			}
		}
		t.Cleanup(func() { exec.Command("umount", after).Run() })
		sum := restore(t, m, root, c.sub, into(after))
		if c.sync && sum.Skipped != 2 {
			t.Errorf("%+v: not on the disk when the restore had ended: %+v", c, sum)
		}
		for _, name := range []string{"plain", "sparse"} {
			if p, err := os.ReadFile(filepath.Join(after, name)); err != nil || !strings.HasPrefix(string(p), data) {
				t.Errorf("%+v: %s is wrong after the second run: %v", c, name, err)
			}
		}
	}
}
