package holdings

import (
	"strconv"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/store/seats"
)

func TestPromiseOfEachLayout(t *testing.T) {
	for _, c := range []struct {
		disks    [seats.Count]int // by seat; 0 for one that was handed over
		volumeOn int              // the disk that adds space to the last seat
		want     Promise
	}{
		{[4]int{1, 1, 1, 1}, 0, Promise{0, 1, false}},
		{[4]int{1, 2, 2, 2}, 0, Promise{0, 2, false}},
		{[4]int{1, 2, 1, 2}, 0, Promise{1, 1, false}},
		{[4]int{1, 2, 1, 2}, 1, Promise{0, 1, false}},
		{[4]int{1, 2, 3, 4}, 0, Promise{2, 1, true}},
		{[4]int{1, 2, 3, 4}, 5, Promise{2, 1, true}},
		{[4]int{1, 1, 0, 0}, 0, Promise{1, 1, false}},
	} {
		var l seats.Layout
		for i, disk := range c.disks {
			l.Folders = append(l.Folders, seats.Folder{ID: strconv.Itoa(i), Disk: disk})
			l.Seats[i] = seats.Seat{Number: i + 1, Folder: strconv.Itoa(i), Retired: disk == 0}
		}
		if c.volumeOn > 0 {
			l.Folders = append(l.Folders, seats.Folder{ID: "volume", Disk: c.volumeOn, VolumeOf: seats.Count})
		}
		got := PromiseOf(l)
		if got != c.want || got.Keeps(Promise{DisksMayFail: 1}) != (c.want.DisksMayFail > 0) {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

// Two seats of one disk cannot both be given its last bytes.
func TestSeatsOfOneDiskShareItsRoom(t *testing.T) {
	lacksSecondDisk := piece{[]int{0, 1, 2, 3}, []Knowledge{Proved, Proved, Gone, Gone}}
	for room, want := range map[int64]Obstacle{rowSize: NoRoom, 2 * rowSize: NoObstacle} {
		w := world{nodes: n, disks: []uint{0b0011, 0b1100}, room: []int64{0, 0, room, room}, pieces: []piece{lacksSecondDisk}}
		if got := w.holdings().Repair(); got.Obstacle != want {
			t.Errorf("with %d bytes: %+v", room, got)
		}
	}
}

func TestSurvivor(t *testing.T) {
	early, late := time.Unix(1, 0), time.Unix(2, 0)
	all := []Copy{
		{ID: "behind", Complete: late, AsOf: late, Remote: true, Keyed: true, Behind: true},
		{ID: "on disk 2", Complete: early, AsOf: early, Keyed: true, Apart: []int{1}},
		{ID: "harmed", Complete: late, AsOf: late, Remote: true, Keyed: true, Harmed: true},
		{ID: "without kit", Complete: late, AsOf: late, Remote: true},
		{ID: "unfinished", Remote: true, Keyed: true},
	}
	for _, c := range []struct {
		disks []int
		want  string
	}{{nil, "behind"}, {[]int{1}, "on disk 2"}, {[]int{1, 2}, "behind"}} {
		if got, _ := Survivor(all, c.disks...); got.ID != c.want {
			t.Errorf("without disks %v: %q, not %q", c.disks, got.ID, c.want)
		}
	}
	if got, found := Survivor(all[1:]); found {
		t.Errorf("%q survives the machine", got.ID)
	}
}

func TestWhichStoresNeedEverySeat(t *testing.T) {
	for seats, want := range map[[4]int]bool{{4}: false, {3, 1}: false, {2, 2}: true, {2, 1, 1}: true, {1, 1, 1, 1}: false, {2}: true} {
		r := Rule{Away: 1, Operators: n}
		for _, count := range seats {
			r.Disks = append(r.Disks, Disk{Seats: count})
		}
		if r.NeedsAll(erasure.Code{K: k, N: n}) != want {
			t.Errorf("seats by disk %v: not %v", seats, want)
		}
	}
}
