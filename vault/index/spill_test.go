package index

import (
	"errors"
	"syscall"
	"testing"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// fullDisk takes some updates, and has no room when it is to write those after them.
type fullDisk struct {
	onDisk
	room int
}

func (f *fullDisk) update(do func(tx) error) error {
	f.room--
	return f.onDisk.update(func(t tx) error {
		if err := do(t); err != nil || f.room >= 0 {
			return err
		}
		return syscall.ENOSPC
	})
}

// Wherever the disk gets full, everything that was taken in is found, and more can be.
func TestDiskGetsFull(t *testing.T) {
	for room := range 8 {
		c := config(t)
		file := reopen(t, c)
		must(t, file.AddCommit(cid("before"), lane(1), cid("meta 1"), part("data 1", 0, 10)))
		x := newIndex(&spilling{file: &fullDisk{file.db.(*spilling).file, room}}, lane(1))
		must(t, x.AddSegments(cid("entry"), nil))
		must(t, x.AddCommit(cid("long"), lane(1), cid("meta 2"), part("data 2", 10, runLeast+20)))
		must(t, x.AddCommit(cid("after"), lane(1), cid("meta 3"), part("data 3", runLeast+20, runLeast+30)))
		for _, i := range []int{0, 9, 10, 11, runLeast + 19, runLeast + 20, runLeast + 29} {
			got, err := x.Places([]seal.Kind{seal.KindData, seal.KindTree}[i%2], chunk(i))
			if err != nil || len(got) != 1 {
				t.Errorf("room for %d updates: chunk %d has %d places: %v", room, i, len(got), err)
			}
		}
		if why := x.Spilled(); room < 3 && !errors.Is(why, syscall.ENOSPC) {
			t.Errorf("room for %d updates: it says %v", room, why)
		}
		must(t, x.Close())
		if _, err := x.Done(cid("after")); !errors.Is(err, ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
	}
}

// outgrow adds more than fits in 128 KiB, and expects all of it to be found in memory.
func outgrow(t *testing.T, x *Index) {
	t.Helper()
	must(t, x.AddCommit(cid("before"), lane(1), cid("meta 1"), part("data 1", 0, 10)))
	must(t, x.AddCommit(cid("long"), lane(1), cid("meta 2"), part("data 2", 10, 5000)))
	for _, i := range []int{0, 4998} {
		if got, err := x.Places(seal.KindData, chunk(i)); err != nil || len(got) != 1 {
			t.Errorf("chunk %d has %d places: %v", i, len(got), err)
		}
	}
	if x.Spilled() == nil {
		t.Error("the file took everything")
	}
}

func TestObjectsFillTheDisk(t *testing.T) {
	file := reopen(t, config(t)).db.(*spilling).file
	x := newIndex(&spilling{file: &fullDisk{file, 0}}, ident.PublicKey{})
	must(t, x.AddObjects(lane(1), Listed{Height: 1, Entry: cid("entry")}, nil, map[ident.CID][]ident.CID{cid("object"): {cid("entry")}}))
	if got, err := x.Objects(cid("object")); err != nil || len(got) != 1 {
		t.Errorf("%v, %v", got, err)
	}
}

func TestFileReachesItsLimit(t *testing.T) {
	x := reopen(t, config(t))
	x.db.(*spilling).file.(*file).limit = func(string) int { return 128 << 10 }
	outgrow(t, x)
}
