package disk

import (
	"errors"
	"slices"
	"syscall"
	"testing"

	"holdfast/store"
	"holdfast/store/storetest"
)

// batchOnFaultyFiles returns a shelf with two shards in each of two folders.
func batchOnFaultyFiles(t *testing.T) (d *Disk, files *faultyFiles, segments []storetest.Segment, keys []store.Key) {
	files = &faultyFiles{left: -1}
	config := powerConfig("")
	config.Dir = newVolume(t, config.Capacity).Dir
	config.files = files
	d = mustOpen(t, config)
	segments = []storetest.Segment{segment(t, 1000, 1), segment(t, 1000, 2)}
	for _, s := range segments {
		keys = append(keys, mustPut(t, d, s, 0), mustPut(t, d, s, 1))
	}
	return d, files, segments, keys
}

// A change between two flushes would cost a commit of the journal each time.
func TestABatchFlushesEachFolderOnceInAPhase(t *testing.T) {
	d, files, _, keys := batchOnFaultyFiles(t)
	files.arm(-1, nil)
	if err := errors.Join(d.DiscardAll(t.Context(), keys, why)...); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"mkdir", "mkdir", "mkdir", "mkdir", "syncDir",
		"link", "link", "link", "link", "syncDir", "syncDir",
		"rename", "rename", "rename", "rename", "syncDir", "syncDir",
	}
	const forTheVault = 4 // its two folders in the trash are made and flushed first
	if !slices.Equal(files.made[forTheVault:], want) {
		t.Errorf("the steps are %v", files.made)
	}
}

// A step that fails leaves every shard in one place, and those without an error in the trash.
func TestABatchFailsAtEveryStep(t *testing.T) {
	d, files, segments, keys := batchOnFaultyFiles(t)
	for n := 0; ; n++ {
		d.folders.forget()
		files.arm(n, syscall.EIO)
		errs := d.DiscardAll(t.Context(), keys, why)
		made := files.made
		files.arm(-1, nil)
		for i, key := range keys {
			in := d.isDiscarded(key)
			if d.exists(key) == in {
				t.Errorf("step %d of %v: shard %d is in both places or in none", n, made, i)
			}
			if errs[i] == nil && !in {
				t.Errorf("step %d of %v: shard %d has no error, and is not in the trash", n, made, i)
			}
		}
		wantBooks(t, d)
		recallAll(t, d, segments)
		if len(made) <= n {
			return
		}
		if errors.Join(errs...) == nil && made[n] != "link" { // a rename stands in for a link
			t.Errorf("step %d of %v fails, and no shard does", n, made)
		}
	}
}
