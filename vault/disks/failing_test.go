package disks

import (
	"slices"
	"syscall"
	"testing"

	"holdfast/store"
)

// worn is a file whose blocks 2 and 5 are bad. Like the system, it returns the bytes before a bad block.
type worn struct {
	File
	tried map[int64]int
}

func (f worn) ReadAt(p []byte, off int64) (int, error) {
	for block := off / blockSize; block*blockSize < off+int64(len(p)); block++ {
		if f.tried[block]++; block == 2 || block == 5 {
			n, _ := f.File.ReadAt(p[:max(0, block*blockSize-off)], off)
			return n, syscall.EIO
		}
	}
	return f.File.ReadAt(p, off)
}

func TestNoBlockOfAFailingVolumeIsReadTwice(t *testing.T) {
	r, tried := newRack(t, 2*store.GroupSize).write(), map[int64]int{}
	r.cfg.Open = func(path string) (File, error) {
		f, err := OpenRegular(path)
		return worn{f, tried}, err
	}
	set, want := r.find(r.dir), slices.Clone(r.files[0])
	set.SpoolIn(t.TempDir())
	defer set.Close()
	clear(want[2*blockSize:][:blockSize])
	clear(want[5*blockSize:][:blockSize])
	for range 2 {
		if got, err := set.ReadFile(r.path(0), MaxFile); err != nil || !slices.Equal(got, want) {
			t.Fatalf("wrong bytes; %v", err)
		}
	}
	for block, n := range tried {
		if n != 1 {
			t.Errorf("block %d was read %d times", block, n)
		}
	}
}

func TestEachFailingVolumeIsNamedOnce(t *testing.T) {
	r := newRack(t, 4*store.GroupSize).write()
	var named []string
	r.cfg = Config{Open: (&failing{read: map[string]int64{}}).open, Failing: func(dir string) { named = append(named, dir) }}
	set := r.find(r.dir)
	for _, i := range []int{0, 0, 1} {
		set.ReadFile(r.path(i), MaxFile)
	}
	if !slices.Equal(named, []string{set.Volumes[0].Dir, set.Volumes[1].Dir}) {
		t.Errorf("named: %q", named)
	}
}
