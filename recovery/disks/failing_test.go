package disks

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"holdfast/internal/ident"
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

func TestOnlyTheFirstBadBlockIsReadTwice(t *testing.T) {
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
		if n != 1 && (block != 2 || n != 2) {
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

// coarse is a worn file on a system that ends a long read one block before the bad one.
type coarse struct{ worn }

func (f coarse) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.worn.ReadAt(p, off)
	if err != nil {
		n = max(0, n-blockSize)
	}
	return n, err
}

func TestShortReadCostsNoGoodBlock(t *testing.T) {
	r := newRack(t, store.GroupSize).write()
	r.cfg.Open = func(path string) (File, error) {
		f, err := OpenRegular(path)
		return coarse{worn{f, map[int64]int{}}}, err
	}
	clear(r.files[0][2*blockSize:][:blockSize])
	if got, err := r.find(r.dir).ReadFile(r.path(0), MaxFile); err != nil || !slices.Equal(got, r.files[0]) {
		t.Errorf("wrong bytes; %v", err)
	}
}

func TestCopyWithBadBlocksIsNotWhole(t *testing.T) {
	r, to := newRack(t, 4*store.GroupSize).write(), t.TempDir()
	for _, run := range []struct {
		cfg     Config
		lacking int
	}{{Config{Open: (&failing{read: map[string]int64{}}).open}, 4}, {Config{}, 0}} {
		r.cfg = run.cfg
		if _, err := r.find(r.dir).CopyTo(t.Context(), to, []ident.CID{r.vault}); err != nil {
			t.Fatal(err)
		}
		r.cfg = Config{}
		stock, err := r.find(to).Shelf(t.Context(), r.vault, func(ident.CID) []byte { return nil }).Stock(r.seg.CID)
		if err != nil || stock.Lacking() != run.lacking {
			t.Errorf("%+v, want %d lacking; %v", stock, run.lacking, err)
		}
	}
}

func TestPatchedCopyKeepsItsDate(t *testing.T) {
	r, to, date := newRack(t, 4*store.GroupSize), t.TempDir(), time.Unix(1e9, 0)
	clear(r.files[1:])
	r.write().cfg = Config{Open: (&failing{read: map[string]int64{}}).open}
	if err := os.Chtimes(r.path(0), date, date); err != nil {
		t.Fatal(err)
	}
	r.copy(r.dir, to)
	r.cfg = Config{}
	r.copy(r.dir, to)
	copies := r.find(to).Shelf(t.Context(), r.vault, nil).copies(r.seg.CID, 0)
	if info, err := os.Stat(copies[0].Path); err != nil || !info.ModTime().Equal(date) {
		t.Errorf("the copy has lost its date; %v", err)
	}
}

func TestMapKeepsWhatWasNotedBeforeItHadAFile(t *testing.T) {
	path, id := filepath.Join(t.TempDir(), "map"), fileID{Path: "marker"}
	var first, next Map
	first.note(id, 0)
	if err := errors.Join(first.Keep(path), first.Close(), next.Keep(path), next.Close()); err != nil || !first.damaged(id) || !next.damaged(id) {
		t.Errorf("the bad block is forgotten; %v", err)
	}
}
