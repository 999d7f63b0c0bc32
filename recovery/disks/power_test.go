package disks

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/store"
	"holdfast/store/disk"
)

// The first run meets a bad block, and the second one reads it. Whenever the power fails, a further run
// completes the copy. After a run has ended, the failing disk is not needed for what it has given.
func TestPowerCutKeepsACopyOfAFailingDisk(t *testing.T) {
	r, target := newRack(t, 4*store.GroupSize), powercut.New(t)
	clear(r.files[1:])
	to := filepath.Join(target.Dir, "rescue", "copies")
	r.write().cfg = Config{Open: (&failing{read: map[string]int64{}}).open}
	if r.copy(r.dir, to).Damaged != 1 {
		t.Fatal("no block was bad")
	}
	copied := target.Now()
	path := disk.Raw(r.find(to).Volumes[0].Dir).Shard(r.seg.Key(r.vault, 0))
	r.cfg = Config{}
	r.copy(r.dir, to)
	patched := target.Now()

	target.EachCut(t, func(cut powercut.Cut) {
		got, _ := os.ReadFile(path)
		unfinished, _ := filepath.Glob(filepath.Join(to, "*"+partSuffix))
		begun, _ := filepath.Glob(filepath.Join(to, "*"))
		seemsDone := len(begun) > 0 && len(unfinished) == 0
		switch hasEnded := cut.Step == copied || cut.Step == patched; {
		case hasEnded && !seemsDone:
			t.Error("the finished copy is lost, or is called unfinished")
		case seemsDone && len(got) != len(r.files[0]):
			t.Errorf("the copy seems finished, and has %d of %d bytes", len(got), len(r.files[0]))
		case cut.Step == patched && !bytes.Equal(got, r.files[0]):
			t.Error("the block that the second run has read is lost")
		}
		r.copy(r.dir, to)
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, r.files[0]) {
			t.Errorf("a further run leaves a wrong copy: %v", err)
		}
	})
}

func TestZerosInAnInterruptedCopyAreReadAgain(t *testing.T) {
	r, to := newRack(t, store.GroupSize), t.TempDir()
	clear(r.files[1:])
	r.write().copy(r.dir, to)
	path := disk.Raw(r.find(to).Volumes[0].Dir).Shard(r.seg.Key(r.vault, 0))
	torn := bytes.Clone(r.files[0][:3*blockSize])
	clear(torn[blockSize+sectorSize:][:sectorSize])
	r.put(path+partSuffix, torn)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	copied := r.copy(r.dir, to)
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, r.files[0]) || copied.Damaged > 0 {
		t.Errorf("the copy keeps what a power cut has torn: %+v, %v", copied, err)
	}
}
